package proxyproto

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"strconv"
	"strings"
)

const (
	textSignature   = "PROXY "
	binarySignature = "\r\n\r\n\x00\r\nQUIT\n"
	maxTextBytes    = 107 // the specification's limit for version 1
)

// readHeader consumes a header, if the stream begins with one. The address is not valid if there is
// none, or if the header names no client, as in a health check.
func readHeader(r *bufio.Reader) (netip.AddrPort, error) {
	switch {
	case begins(r, textSignature):
		return readText(r)
	case begins(r, binarySignature):
		return readBinary(r)
	}
	return netip.AddrPort{}, nil
}

// begins waits for no byte after the first that differs.
func begins(r *bufio.Reader, signature string) bool {
	for i := range len(signature) {
		if b, err := r.Peek(i + 1); err != nil || b[i] != signature[i] {
			return false
		}
	}
	return true
}

func readText(r *bufio.Reader) (none netip.AddrPort, _ error) {
	var line []byte
	for !strings.HasSuffix(string(line), "\r\n") {
		if len(line) == maxTextBytes {
			return none, fmt.Errorf("version 1 has no end of line within %d bytes", maxTextBytes)
		}
		b, err := r.ReadByte()
		if err != nil {
			return none, err
		}
		line = append(line, b)
	}
	words := strings.Split(strings.TrimSuffix(string(line), "\r\n"), " ")
	if words[1] == "UNKNOWN" {
		return none, nil
	}
	if len(words) != 6 || words[1] != "TCP4" && words[1] != "TCP6" {
		return none, fmt.Errorf("%q is not PROXY TCP4 or TCP6, two addresses and two ports", line)
	}
	source, sourceErr := textAddress(words[1], words[2], words[4])
	_, destinationErr := textAddress(words[1], words[3], words[5])
	if sourceErr != nil || destinationErr != nil {
		return none, fmt.Errorf("%q has a bad address or port", line)
	}
	return source, nil
}

func textAddress(family, host, port string) (netip.AddrPort, error) {
	ip, ipErr := netip.ParseAddr(host)
	number, portErr := strconv.ParseUint(port, 10, 16)
	if ip.Is4() != (family == "TCP4") || ip.Zone() != "" {
		return netip.AddrPort{}, errors.New("wrong family")
	}
	return netip.AddrPortFrom(ip.Unmap(), uint16(number)), errors.Join(ipErr, portErr)
}

// Bytes 13 and 14 of version 2.
const (
	commandLocal, commandProxy = 0x20, 0x21
	tcpOver4, tcpOver6         = 0x11, 0x21
	// The specification defines the address families up to UNIX, and the transports up to datagrams.
	lastAddressFamily, lastTransport = 3, 2
)

// readBinary skips the extensions, which the length field bounds to 64 KiB. As the specification
// demands, a defined family other than TCP names no client, and an undefined one is refused.
func readBinary(r *bufio.Reader) (none netip.AddrPort, _ error) {
	var head [len(binarySignature) + 4]byte
	if _, err := io.ReadFull(r, head[:]); err != nil {
		return none, err
	}
	command, family, length := head[12], head[13], int(binary.BigEndian.Uint16(head[14:]))
	ipBytes := map[byte]int{tcpOver4: 4, tcpOver6: 16}[family]
	addresses := make([]byte, 2*ipBytes+4)
	defined := family>>4 <= lastAddressFamily && family&0xf <= lastTransport
	switch {
	case command == commandLocal, command == commandProxy && defined && ipBytes == 0:
		_, err := r.Discard(length)
		return none, err
	case command != commandProxy || ipBytes == 0:
		return none, fmt.Errorf("version 2 with command %#x and family %#x is not defined", command, family)
	case length < len(addresses):
		return none, fmt.Errorf("version 2 has %d bytes for addresses of %d", length, len(addresses))
	}
	if _, err := io.ReadFull(r, addresses); err != nil {
		return none, err
	}
	if _, err := r.Discard(length - len(addresses)); err != nil {
		return none, err
	}
	ip, _ := netip.AddrFromSlice(addresses[:ipBytes]) // it has 4 or 16 bytes
	return netip.AddrPortFrom(ip.Unmap(), binary.BigEndian.Uint16(addresses[2*ipBytes:])), nil
}
