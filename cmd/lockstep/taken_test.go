package main

import (
	"net"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"lockstep/node/host"
	"lockstep/node/host/launcher"
)

// hold takes a port without listening on it: who asks by connecting finds it free.
func hold(t *testing.T, port int) {
	t.Helper()
	s, err := syscall.Socket(syscall.AF_INET, syscall.SOCK_STREAM, 0)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { syscall.Close(s) })
	if err := syscall.Bind(s, &syscall.SockaddrInet4{Port: port, Addr: [4]byte{127, 0, 0, 1}}); err != nil {
		t.Fatal(err)
	}
}

// smallBroker is the file of a broker for a test's ports, the admin port among them.
func smallBroker(store, admin string, more ...string) []string {
	return append(brokerLines(store, "bindAddress=127.0.0.1", "mappedFileSizeCommitLog=1048576", "adminPort="+admin), more...)
}

// Every port that is taken is named with its key and the remedy, whether somebody listens on
// it or not.
func TestPortsTaken(t *testing.T) {
	base := ports(t, 4)
	ln, err := net.Listen("tcp", join("127.0.0.1", base))
	if err != nil {
		t.Fatal(err)
	}
	defer ln.Close()
	hold(t, base+1)
	if err := host.PortTaken(base + 1); err != nil {
		t.Fatalf("the port that nobody listens on: %v", err)
	}
	dir, free, admin := t.TempDir(), strconv.Itoa(base+2), strconv.Itoa(base+3)
	raft := func(raft, addr string) []string {
		return controllerLines(filepath.Join(dir, "c"), "bindAddress=127.0.0.1", "adminPort="+admin, "controllerDLegerPeers=n0-127.0.0.1:"+raft, "controllerRPCAddrs=127.0.0.1:"+addr)
	}
	for _, taken := range []string{strconv.Itoa(base), strconv.Itoa(base + 1)} {
		for _, c := range []struct {
			kind  string
			lines []string
			what  string
			key   string
		}{
			{"namesrv", []string{"bindAddress=127.0.0.1", "adminPort=" + admin, "listenPort=" + taken}, "remoting", "listenPort sets the port"},
			{"namesrv", []string{"bindAddress=127.0.0.1", "listenPort=" + free, "adminPort=" + taken}, "probes", "adminPort sets the port"},
			{"broker", smallBroker(filepath.Join(dir, "a"), admin, "listenPort="+taken, "haListenPort="+free), "remoting", "listenPort sets the port"},
			{"broker", smallBroker(filepath.Join(dir, "a"), admin, "listenPort="+free, "haListenPort="+taken), "replication", "haListenPort that for replication"},
			{"controller", raft(taken, free), "raft", "controllerDLegerPeers that for raft"},
			{"controller", raft(free, taken), "remoting", "controllerRPCAddrs sets the port for remoting"},
		} {
			r := command(t, c.kind, "-c", write(t, c.lines...))
			if r.code != 1 { // systemd restarts after it
				t.Errorf("%v: code %d\n%s", c.lines, r.code, r.stderr)
			}
			for _, w := range []string{"listen for " + c.what + " on 127.0.0.1:" + taken, "address already in use", "another process uses the port: stop it or configure another port", c.key} {
				if !strings.Contains(r.stderr, w) {
					t.Errorf("%s: no %q in\n%s", c.kind, w, r.stderr)
				}
			}
		}
	}
}

// A cluster's node that finds its port taken says the same through lockstep up, which could
// not see it.
func TestUpFindsAPortTakenLate(t *testing.T) {
	small := launcher.Shape{Groups: 1, Replicas: 1, Controllers: 1, Namesrvs: 1}
	base := ports(t, launcher.NewPlan(small, 1).Ports())
	port := launcher.NewPlan(small, base).Nodes[0].Port
	hold(t, port)
	r := command(t, "up", "--data", t.TempDir(), "--replicas", "1", "--controllers", "1", "--port-base", strconv.Itoa(base))
	for _, w := range []string{"namesrv-0 ended with code 1", join(launcher.Host, port), "another process uses the port", "listenPort sets the port"} {
		if r.code != 64 || !strings.Contains(r.stdout, w) {
			t.Errorf("code %d, want 64 with %q\n%s%s", r.code, w, r.stdout, r.stderr)
		}
	}
}

// One store for two brokers, and a store of another cluster.
func TestStoreTaken(t *testing.T) {
	base := ports(t, 5)
	port := func(i int) string { return strconv.Itoa(base + i) }
	store := filepath.Join(t.TempDir(), "b")
	owner := launch(t, "broker", "-c", write(t, smallBroker(store, port(0), "listenPort="+port(1), "haListenPort="+port(2))...))
	owner.says("serving")
	second := command(t, "broker", "-c", write(t, smallBroker(store, "-1", "listenPort="+port(3), "haListenPort="+port(4))...))
	for _, w := range []string{"open storePathRootDir " + store, "in use by another process", "stop the other broker"} {
		if second.code != 64 || !strings.Contains(second.stderr, w) {
			t.Errorf("second broker: code %d, want 64 with %q\n%s", second.code, w, second.stderr)
		}
	}
	owner.signal(syscall.SIGTERM)
	owner.ends(0)
	foreign := command(t, "broker", "-c", write(t, smallBroker(store, port(0), "brokerClusterName=other", "listenPort="+port(1), "haListenPort="+port(2))...))
	for _, w := range []string{store, "store does not fit the configuration", "DefaultCluster", "other"} {
		if foreign.code != 64 || !strings.Contains(foreign.stderr, w) {
			t.Errorf("foreign store: code %d, want 64 with %q\n%s", foreign.code, w, foreign.stderr)
		}
	}
}

// One raft log for two controllers, and one controller's log for another.
func TestControllerStoreTaken(t *testing.T) {
	base := ports(t, 6)
	store := filepath.Join(t.TempDir(), "raft")
	lines := func(id string, at int) []string {
		return []string{"controllerDLegerSelfId=" + id, "controllerStorePath=" + store, "bindAddress=127.0.0.1", "adminPort=-1",
			"controllerDLegerPeers=" + id + "-" + join("127.0.0.1", base+at), "controllerRPCAddrs=" + join("127.0.0.1", base+at+1)}
	}
	owner := launch(t, "controller", "-c", write(t, lines("n0", 0)...))
	owner.says("LeaderChanged")
	second := command(t, "controller", "-c", write(t, lines("n0", 2)...))
	for _, w := range []string{"open controllerStorePath " + store, "in use"} {
		if second.code != 64 || !strings.Contains(second.stderr, w) {
			t.Errorf("second controller: code %d, want 64 with %q\n%s", second.code, w, second.stderr)
		}
	}
	owner.signal(syscall.SIGTERM)
	owner.ends(0)
	other := command(t, "controller", "-c", write(t, lines("n1", 4)...))
	for _, w := range []string{`belongs to controller "n0", this is "n1"`, "controllerStorePath"} {
		if other.code != 64 || !strings.Contains(other.stderr, w) {
			t.Errorf("another controller: code %d, want 64 with %q\n%s", other.code, w, other.stderr)
		}
	}
}
