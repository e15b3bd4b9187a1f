package host

import (
	"net"
	"strconv"
	"strings"
	"testing"
)

// TestPorts: a port is taken while somebody listens, and asking takes none.
func TestPorts(t *testing.T) {
	base, err := FreePorts(3)
	if err != nil {
		t.Fatal(err)
	}
	if err := PortTaken(base); err != nil {
		t.Fatal(err)
	}
	ln, err := net.Listen("tcp", "127.0.0.1:"+strconv.Itoa(base))
	if err != nil {
		t.Fatal(err)
	}
	defer ln.Close()
	if err := PortTaken(base); err == nil || !strings.Contains(err.Error(), ln.Addr().String()) {
		t.Errorf("with a listener: %v", err)
	}
	if _, err := FreePorts(1 << 20); err == nil {
		t.Error("a million ports in a row are free")
	}
}

// By chance alone, about 14 pairs of these ranges would overlap.
func TestFreePortsAreGivenOutOnce(t *testing.T) {
	const calls, each = 150, 12
	given := map[int]bool{}
	for range calls {
		base, err := FreePorts(each)
		if err != nil {
			t.Fatal(err)
		}
		for port := base; port < base+each; port++ {
			if given[port] {
				t.Fatalf("port %d was given out twice", port)
			}
			given[port] = true
		}
	}
}
