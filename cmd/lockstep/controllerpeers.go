package main

import (
	"net"
	"strconv"
	"strings"
	"time"

	"lockstep/internal/properties"
	"lockstep/node/controller"
)

// defaultRaftDistance is from a controller's port for brokers to its Raft port. It is not 1,
// because controllers on one machine often have consecutive ports.
const defaultRaftDistance = 2000

// peers reads the controllers' addresses and reports whether it could. Without
// controllerRPCAddrs the file is Java's, where the listed ports serve brokers.
func (c *conf) peers(o *controller.Options) (lines []string, javaStyle, ok bool) {
	raft, _ := c.take("controllerDLegerPeers", "controllerPeers")
	addrs, _ := c.take("controllerRPCAddrs", "controllerAddr", "jRaftControllerRPCAddr")
	if raft == "" {
		c.problemf("controllerDLegerPeers is missing: list the controllers, such as n0-10.0.0.1:9878;n1-10.0.0.2:9878;n2-10.0.0.3:9878")
		return nil, false, false
	}
	if javaStyle = addrs == ""; javaStyle {
		if raft, addrs, ok = c.deriveRaftPorts(raft); !ok {
			return nil, true, false
		}
	}
	peers, err := controller.ParsePeers(raft, strings.ReplaceAll(addrs, ",", ";"))
	c.problem(err)
	o.Peers = peers
	return []string{"controllerDLegerPeers=" + raft, "controllerRPCAddrs=" + addrs}, javaStyle, err == nil
}

// deriveRaftPorts turns Java's one list into the Raft list and the list for brokers.
func (c *conf) deriveRaftPorts(list string) (raft, addrs string, ok bool) {
	var rafts, served []string
	for _, peer := range properties.List(list) {
		id, addr, _ := strings.Cut(peer, "-")
		host, text, _ := net.SplitHostPort(addr) // a bad address has no port
		port, err := strconv.Atoi(text)
		if err != nil {
			c.problemf("controllerDLegerPeers: %q is not id-host:port. %s", peer, properties.Pitfall(list))
			return "", "", false
		}
		if port+defaultRaftDistance > 65535 {
			c.problemf("controllerDLegerPeers: the Raft port of %s would be %d; use a lower port, or list Raft addresses here and those for brokers in controllerRPCAddrs", peer, port+defaultRaftDistance)
			return "", "", false
		}
		rafts, served = append(rafts, id+"-"+join(host, port+defaultRaftDistance)), append(served, addr)
	}
	return strings.Join(rafts, ";"), strings.Join(served, ";"), true
}

// jRaftElection converts jRaftElectionTimeoutMs to ticks, unless the file gives those.
func (c *conf) jRaftElection(o *controller.Options) {
	if c.file.Has("controllerElectionTicks") || o.Tick <= 0 {
		return
	}
	jRaft := struct {
		Timeout time.Duration `key:"jRaftElectionTimeoutMs"`
	}{time.Second}
	c.bind(&jRaft)
	o.ElectionTicks = int((jRaft.Timeout + o.Tick - 1) / o.Tick)
	if !c.file.Has("controllerHeartbeatTicks") {
		o.HeartbeatTicks = max(1, min(o.HeartbeatTicks, o.ElectionTicks/3))
	}
}
