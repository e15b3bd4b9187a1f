package judge

import (
	"cmp"
	"slices"

	"lockstep/scenarios/internal/harness/hostnames"
	"lockstep/scenarios/internal/harness/setup"
)

// Holders lists each broker's host with the ids that it has, and those that it was the last to lose.
func Holders(t *Truth) (holders []hostnames.Holder) {
	for g := range t.setup.Groups {
		for b := range t.setup.Brokers() {
			host := setup.BrokerNode(g, b)
			holders = append(holders, hostnames.Holder{Host: host, ID: t.ID(host)})
		}
	}
	for replica, host := range t.former {
		holders = append(holders, hostnames.Holder{Host: host, ID: replica.broker})
	}
	slices.SortFunc(holders, func(a, b hostnames.Holder) int { return cmp.Or(cmp.Compare(a.Host, b.Host), cmp.Compare(a.ID, b.ID)) })
	return slices.DeleteFunc(slices.Compact(holders), func(h hostnames.Holder) bool { return h.ID <= 0 })
}
