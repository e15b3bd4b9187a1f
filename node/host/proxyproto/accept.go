// Package proxyproto reads versions 1 and 2 of the PROXY protocol, with which a TCP load balancer
// names the client of a connection.
package proxyproto

import (
	"bufio"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"time"
)

// Balancers says whose headers count.
type Balancers struct {
	Networks  []netip.Prefix
	Required  bool          // a balancer's connection without a header is refused
	FirstByte time.Duration // how long a balancer's connection may stay silent
	Header    time.Duration // how long its header may then take
	Refused   func(from net.Addr, err error)
}

// ParseNetworks reads addresses and networks in CIDR notation.
func ParseNetworks(list []string) ([]netip.Prefix, error) {
	var networks []netip.Prefix
	for _, text := range list {
		network, err := netip.ParsePrefix(text)
		if ip, ipErr := netip.ParseAddr(text); ipErr == nil {
			network, err = ip.Unmap().Prefix(ip.Unmap().BitLen())
		}
		if err != nil {
			return nil, fmt.Errorf("%q is no IP address or network: write 10.0.0.7;10.1.0.0/16", text)
		}
		networks = append(networks, network)
	}
	return networks, nil
}

// Accept returns a balancer's connection without its header, and with the client's address as the remote one.
// Any other peer's connection is returned unread, so a header from it is a bad frame.
func (b Balancers) Accept(raw net.Conn) (net.Conn, error) {
	peer, _ := netip.ParseAddrPort(raw.RemoteAddr().String()) // no network contains a bad one
	if !slices.ContainsFunc(b.Networks, func(n netip.Prefix) bool { return n.Contains(peer.Addr().Unmap().WithZone("")) }) {
		return raw, nil
	}
	c := &conn{Conn: raw, ahead: bufio.NewReaderSize(raw, 256), remote: raw.RemoteAddr()}
	if err := raw.SetReadDeadline(time.Now().Add(b.FirstByte)); err != nil {
		return nil, err
	}
	if _, err := c.ahead.Peek(1); err != nil {
		return nil, err // a port check, which is not worth a log line
	}
	if err := raw.SetReadDeadline(time.Now().Add(b.Header)); err != nil {
		return nil, err
	}
	client, err := b.header(c.ahead)
	if err != nil {
		b.Refused(raw.RemoteAddr(), fmt.Errorf("PROXY protocol: %w", err))
		return nil, err
	}
	if client.IsValid() {
		c.remote = net.TCPAddrFromAddrPort(client)
	}
	return c, raw.SetReadDeadline(time.Time{})
}

var errNoHeader = errors.New("the connection has no header, and proxyProtocolRequired=true: turn the protocol on at the load balancer")

func (b Balancers) header(r *bufio.Reader) (netip.AddrPort, error) {
	if b.Required && !begins(r, textSignature) && !begins(r, binarySignature) {
		return netip.AddrPort{}, errNoHeader
	}
	return readHeader(r)
}

// conn is a balancer's connection.
type conn struct {
	net.Conn
	ahead  *bufio.Reader // may hold bytes that follow the header
	remote net.Addr
}

// Read returns those bytes first.
func (c *conn) Read(b []byte) (int, error) {
	if c.ahead.Buffered() > 0 {
		return c.ahead.Read(b)
	}
	return c.Conn.Read(b)
}

// Unwrap returns the connection below once those bytes are read, and nil before.
func (c *conn) Unwrap() net.Conn {
	if c.ahead.Buffered() > 0 {
		return nil
	}
	return c.Conn
}

// NetConn is the connection below.
func (c *conn) NetConn() net.Conn { return c.Conn }

// RemoteAddr is the client's address, or the balancer's if it named none.
func (c *conn) RemoteAddr() net.Addr { return c.remote }

// CloseWrite ends the sending half.
func (c *conn) CloseWrite() error {
	if half, ok := c.Conn.(interface{ CloseWrite() error }); ok {
		return half.CloseWrite()
	}
	return errors.ErrUnsupported
}
