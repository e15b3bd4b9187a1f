package main

import (
	"cmp"
	"net"
	"slices"
)

// firstIP is the address by which others reach this machine when the file names none.
func firstIP() string {
	addrs, err := net.InterfaceAddrs()
	if err != nil {
		return loopbackIP
	}
	links, _ := net.Interfaces() // without the list, no address counts as down
	var down []net.Addr
	for _, link := range links {
		if link.Flags&net.FlagUp == 0 {
			own, _ := link.Addrs()
			down = append(down, own...)
		}
	}
	return chooseIP(addrs, down)
}

const loopbackIP = "127.0.0.1"

// chooseIP takes the first IPv4 address that other machines can reach, or else the first IPv6 one, or else loopback.
// down lists the addresses of the interfaces that are down.
func chooseIP(addrs, down []net.Addr) string {
	var firstIPv6 string
	for _, a := range addrs {
		n, ok := a.(*net.IPNet)
		switch {
		case !ok || !n.IP.IsGlobalUnicast(): // private addresses are global too
		case occurrences(addrs, a) <= occurrences(down, a): // a standby interface may have the same address
		case n.IP.To4() != nil:
			return n.IP.String()
		case firstIPv6 == "":
			firstIPv6 = n.IP.String()
		}
	}
	return cmp.Or(firstIPv6, loopbackIP)
}

func occurrences(addrs []net.Addr, a net.Addr) int {
	return len(slices.DeleteFunc(slices.Clone(addrs), func(b net.Addr) bool { return b.String() != a.String() }))
}
