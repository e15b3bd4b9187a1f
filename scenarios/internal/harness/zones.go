package harness

import (
	"slices"
	"strconv"
)

const maxZones = 16

// placement holds the nodes that Colocate moved, with their zones.
type placement map[string]string

// Zone is the zone of a node: of three zones, a1, c1, n1 and a4 are in z1. Links between
// zones have the latency net.zone-delay. Clients are in no zone, and survive every outage.
func (r *Run) Zone(node string) string {
	if zone, moved := (*State[placement](r))[node]; moved {
		return zone
	}
	i := int(nodeNumber(node)) - 1
	if r.Setup.Zones == 0 || i < 0 || !IsBroker(node) && node != ControllerNode(i) && node != NamesrvNode(i) {
		return ""
	}
	return "z" + strconv.Itoa(i%r.Setup.Zones+1)
}

// Colocate makes a node fail with the zone of another, for placements that depend on
// who was elected. The latency of its links does not change.
func (r *Run) Colocate(node, with string) {
	moved := State[placement](r)
	if *moved == nil {
		*moved = placement{}
	}
	(*moved)[node] = r.Zone(with)
}

// zoneMates lists the nodes that fail together with a node, itself included.
func (r *Run) zoneMates(node string) []string {
	zone := r.Zone(node)
	return slices.DeleteFunc(slices.Clone(r.Nodes), func(n string) bool { return n != node && (zone == "" || r.Zone(n) != zone) })
}
