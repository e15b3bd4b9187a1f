package migrate

import (
	"fmt"

	"lockstep/cmd/lockstep/internal/remoting"
	"lockstep/node/wire"
)

// callSlaves sends a request to each of RocketMQ's slaves, which keep settings of their own, and returns
// the answers by address. Lockstep replicates its settings, so its slaves get no request.
func (g *brokerGroup) callSlaves(in *inventory, request wire.Frame) (map[string]wire.Frame, error) {
	answers := map[string]wire.Frame{}
	for _, addr := range g.members {
		if !in.java || addr == g.addr {
			continue
		}
		c, err := g.world.dial(addr, asOperator)
		if err == nil {
			answers[addr], err = c.Call(request)
			c.Close()
		}
		if err != nil {
			return nil, fmt.Errorf("slave %s of %s: %w", addr, g.name, err)
		}
	}
	return answers, nil
}

// readSlaves reads the brokerPermission of the slaves, if one can be elected. Until then no route shows it.
func (g *brokerGroup) readSlaves(in *inventory) error {
	if !in.on("enableControllerMode") && !in.on("enableDLegerCommitLog") {
		return nil
	}
	answers, err := g.callSlaves(in, wire.NewRequest(wire.ReqGetBrokerConfig, 0, nil, nil))
	in.slavePerms = map[string]int32{}
	for addr, f := range answers {
		slave := inventory{config: remoting.Settings(f)}
		in.slavePerms[addr] = slave.permission()
	}
	return err
}

// unsealedSlave returns a slave that would offer the group for writing once it is elected, or "".
func (in *inventory) unsealedSlave() string {
	for _, addr := range sortedKeys(in.slavePerms) {
		if in.slavePerms[addr]&wire.PermWrite != 0 {
			return addr
		}
	}
	return ""
}

// commonPermission is what the group permits, whichever of its brokers leads.
func (in *inventory) commonPermission() int32 {
	common := in.permission()
	for _, perm := range in.slavePerms {
		common &= perm
	}
	return common
}
