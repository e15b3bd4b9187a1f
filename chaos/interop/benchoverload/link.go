package main

import (
	"fmt"
	"strings"

	"lockstep/chaos/interop/twin"
)

// payloadShare is what TCP carries of a full Ethernet frame.
const payloadShare = 1448.0 / 1514

// links limits what each broker sends from its replication port. Other traffic is not limited.
type links struct{ rate bitsPerSecond }

func (links) String() string { return "links" }

// capacity is what a master's uplink carries to all its slaves.
func (l links) capacity() bodiesPerSecond {
	return bodiesPerSecond(l.rate) / 8 * payloadShare / (twin.Replicas - 1) / bodyBytes
}

func (l links) impose(group twin.Group, start twin.Starter, undo *cleanup) (twin.Starter, error) {
	if err := configureNetwork("ip link set lo mtu 1500 gso_max_segs 1", "tc qdisc add dev lo root handle 1: htb"); err != nil {
		return nil, err
	}
	undo.add(func() error {
		return configureNetwork("tc qdisc del dev lo root", "ip link set lo mtu 65536 gso_max_segs 65535")
	})
	var commands []string
	for class, member := range group {
		for _, property := range member.Spec.Properties {
			if port, found := strings.CutPrefix(property, "haListenPort="); found {
				commands = append(commands,
					fmt.Sprintf("tc class add dev lo parent 1: classid 1:%d htb rate %d burst 32k cburst 32k", class, l.rate),
					fmt.Sprintf("tc qdisc add dev lo parent 1:%d bfifo limit 200k", class),
					fmt.Sprintf("tc filter add dev lo parent 1: protocol ip u32 match ip sport %s 0xffff flowid 1:%d", port, class))
			}
		}
	}
	return start, configureNetwork(commands...)
}

func configureNetwork(commands ...string) error {
	for _, command := range commands {
		if err := execute(strings.Fields(command)...); err != nil {
			return fmt.Errorf("%w\nlimited links need iproute2, and a kernel with htb and u32", err)
		}
	}
	return nil
}
