package proxyproto

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"testing/iotest"
	"time"

	"pgregory.net/rapid"
)

func binaryHeader(command, family byte, payload []byte) []byte {
	return append(binary.BigEndian.AppendUint16(append([]byte(binarySignature), command, family), uint16(len(payload))), payload...)
}

func TestHeaderNamesTheClientAndKeepsTheRest(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		size := rapid.SampledFrom([]int{4, 16}).Draw(t, "size")
		ip, _ := netip.AddrFromSlice(rapid.SliceOfN(rapid.Byte(), size, size).Draw(t, "ip"))
		port, rest := rapid.Uint16().Draw(t, "port"), rapid.SliceOf(rapid.Byte()).Draw(t, "rest")
		name, family := "TCP6", byte(tcpOver6)
		if size == 4 {
			name, family = "TCP4", tcpOver4
		}
		header := fmt.Appendf(nil, "PROXY %s %v %v %d 1\r\n", name, ip, ip, port)
		if rapid.Bool().Draw(t, "binary") {
			extensions := rapid.SliceOfN(rapid.Byte(), 0, 600).Draw(t, "extensions")
			header = binaryHeader(commandProxy, family, slices.Concat(ip.AsSlice(), make([]byte, size), []byte{byte(port >> 8), byte(port), 0, 1}, extensions))
		}
		r := bufio.NewReaderSize(iotest.OneByteReader(bytes.NewReader(append(header, rest...))), 16)
		client, err := readHeader(r)
		after, _ := io.ReadAll(r)
		if want := netip.AddrPortFrom(ip.Unmap(), port); err != nil || client != want || !bytes.Equal(after, rest) {
			t.Fatalf("got %v, %v and %q; want %v and %q", client, err, after, want, rest)
		}
	})
}

// refusedHeaders says which of these headers, none of which names a client, end their connection.
var refusedHeaders = map[string]bool{
	"PRI * HTTP/2.0\r\n": false, "\x00\x00\x00\x10": false, "PROXY UNKNOWN\r\n": false,
	string(binaryHeader(commandLocal, 0, []byte("check"))): false,
	"PROXY \r\n": true, "PROXY TCP4 1.2.3.4": true, "PROXY TCP4 ::1 ::1 1 1\r\n": true, "PROXY TCP4 1.2.3.4 1.2.3.4 65536 1\r\n": true,
	"PROXY UNKNOWN " + strings.Repeat("x", maxTextBytes) + "\r\n":  true,
	string(binaryHeader(commandProxy, tcpOver6, make([]byte, 12))): true,
	string(binaryHeader(commandProxy, 0x12, make([]byte, 12))):     false,
	string(binaryHeader(commandProxy, 0x31, make([]byte, 216))):    false,
	string(binaryHeader(commandProxy, 0x41, make([]byte, 12))):     true,
	string(binaryHeader(commandProxy, 0x13, make([]byte, 12))):     true,
	string(binaryHeader(0x31, tcpOver4, make([]byte, 12))):         true,
}

func TestHeadersWithoutAClient(t *testing.T) {
	for header, refused := range refusedHeaders {
		if client, err := readHeader(bufio.NewReader(strings.NewReader(header))); client.IsValid() || (err != nil) != refused {
			t.Errorf("%q: got %v, %v; want refused=%t", header, client, err, refused)
		}
	}
}

func FuzzHeader(f *testing.F) {
	for header := range refusedHeaders {
		f.Add(header)
	}
	f.Fuzz(func(t *testing.T, in string) {
		r := bufio.NewReader(strings.NewReader(in))
		client, err := readHeader(r)
		rest, _ := io.ReadAll(r)
		if signed := strings.HasPrefix(in, textSignature) || strings.HasPrefix(in, binarySignature); !signed && (client.IsValid() || err != nil || string(rest) != in) {
			t.Fatalf("a stream without a header gave %v, %v and %q", client, err, rest)
		}
	})
}

// fakeConn is a connection from an address that has sent all its bytes.
type fakeConn struct {
	net.Conn
	in   io.Reader
	from string
}

func (c fakeConn) Read(b []byte) (int, error)    { return c.in.Read(b) }
func (fakeConn) SetReadDeadline(time.Time) error { return nil }
func (c fakeConn) RemoteAddr() net.Addr {
	return net.TCPAddrFromAddrPort(netip.MustParseAddrPort(c.from))
}

func TestOnlyBalancersNameAClient(t *testing.T) {
	const header = "PROXY TCP4 192.0.2.9 192.0.2.1 5555 8080\r\n"
	networks, err := ParseNetworks([]string{"10.1.0.0/16", "10.2.0.7"})
	if err != nil {
		t.Fatal(err)
	}
	for from, want := range map[string]string{"10.1.3.3:1": "192.0.2.9:5555 data", "[::ffff:10.2.0.7]:1": "192.0.2.9:5555 data", "10.2.0.8:1": "10.2.0.8:1 " + header + "data"} {
		c, err := Balancers{Networks: networks}.Accept(fakeConn{in: strings.NewReader(header + "data"), from: from})
		if err != nil {
			t.Fatal(err)
		}
		rest, _ := io.ReadAll(c)
		if got := fmt.Sprintf("%v %s", c.RemoteAddr(), rest); got != want {
			t.Errorf("from %s: got %q, want %q", from, got, want)
		}
	}
}

func TestRequiredHeader(t *testing.T) {
	var refusal error
	b := Balancers{Networks: []netip.Prefix{netip.MustParsePrefix("10.1.0.0/16")}, Required: true, Refused: func(_ net.Addr, err error) { refusal = err }}
	for _, c := range []struct {
		from, first string
		want        error
	}{
		{"10.1.0.1:1", "data", errNoHeader},
		{"10.1.0.1:1", "PROXY UNKNOWN\r\ndata", nil},
		{"10.1.0.1:1", string(binaryHeader(commandLocal, 0, nil)), nil},
		{"10.2.0.1:1", "data", nil},
	} {
		refusal = nil
		_, err := b.Accept(fakeConn{in: strings.NewReader(c.first), from: c.from})
		if !errors.Is(err, c.want) || !errors.Is(refusal, c.want) {
			t.Errorf("%q from %s: %v, reported as %v; want %v", c.first, c.from, err, refusal, c.want)
		}
	}
}
