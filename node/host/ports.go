package host

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"strconv"
	"syscall"
	"time"
)

// Ports for local clusters lie below those the system hands out to outgoing connections,
// which could take them between two starts.
const (
	lowestLocalPort  = 12_000
	highestLocalPort = 32_000
	portTries        = 200
)

// Between the choice of ports and their use, another process could choose them too. So ports are chosen in
// blocks, and a block is claimed for a while by a UDP socket on its first port, which leaves the TCP port free.
const (
	portBlock = 8
	portClaim = time.Minute
)

// FreePorts finds n consecutive ports of this machine on which nothing listens now, and
// returns the first. For a minute, or until this process ends, no other call returns any of them.
func FreePorts(n int) (int, error) {
	room := highestLocalPort - lowestLocalPort - n
	for try := 0; room > 0 && try < portTries; try++ {
		base, taken := lowestLocalPort+rand.IntN(room)/portBlock*portBlock, false
		for i := 0; i < n && !taken; i++ {
			taken = i%portBlock == 0 && !claimBlock(base+i) || PortTaken(base+i) != nil
		}
		if !taken {
			return base, nil
		}
	}
	return 0, fmt.Errorf("no %d free ports in a row between %d and %d", n, lowestLocalPort, highestLocalPort)
}

// claimBlock reports false if the block of ports has been claimed before.
func claimBlock(first int) bool {
	claim, err := net.ListenUDP("udp4", &net.UDPAddr{IP: net.IPv4(127, 0, 0, 1), Port: first})
	if err != nil {
		return !errors.Is(err, syscall.EADDRINUSE) // a machine without UDP does without claims
	}
	time.AfterFunc(portClaim, func() { _ = claim.Close() })
	return true
}

// PortTaken is an error when something listens on a port of this machine. It asks by
// connecting: whoever listens for a moment to find out takes the port from a process that is
// just starting.
func PortTaken(port int) error {
	addr := net.JoinHostPort("127.0.0.1", strconv.Itoa(port))
	c, err := net.DialTimeout("tcp", addr, time.Second)
	if refused, ok := err.(net.Error); err != nil && (!ok || !refused.Timeout()) {
		return nil
	}
	if err == nil {
		c.Close() // nothing was said on it
	}
	return fmt.Errorf("something listens on %s", addr)
}
