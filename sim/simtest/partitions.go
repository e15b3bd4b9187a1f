package simtest

import (
	"cmp"
	"slices"
	"time"

	"lockstep/internal/decide"
	"lockstep/sim"
)

// maxPartitions bounds the groups of lost messages that one round of shrinking tries to replace.
const maxPartitions = 12

// loss is a single lost message.
type loss struct {
	at    time.Duration
	entry decide.Override
}

// partitionsFor lists copies of a pinned plan in which one partition stands for several lost
// messages: those of one node, of one link, or of one direction. The largest groups come first.
func partitionsFor(plan sim.Plan, losses []loss) (plans []string) {
	type group struct {
		strike
		losses []loss
	}
	var groups []*group
	add := func(l loss, node, peer target, oneWay, anyPeer bool) {
		i := slices.IndexFunc(groups, func(g *group) bool {
			return g.left[0] == node && g.oneWay == oneWay && (g.right[0] == rest) == anyPeer && (anyPeer || g.right[0] == peer)
		})
		if i < 0 {
			g := &group{strike: strike{effect: drop, at: l.at.Truncate(time.Millisecond), left: []target{node}, oneWay: oneWay}}
			if anyPeer {
				g.right = []target{rest}
			}
			i, groups = len(groups), append(groups, g)
		}
		g := groups[i]
		if !slices.Contains(g.right, peer) {
			g.right = append(g.right, peer)
		}
		g.losses = append(g.losses, l)
		g.lasts = (l.at - g.at).Truncate(time.Millisecond) + time.Millisecond
	}
	for _, l := range losses {
		from, to := target(l.entry.Keys.From), target(l.entry.Keys.To)
		if from == to {
			continue
		}
		add(l, from, to, true, false)
		add(l, min(from, to), max(from, to), false, false)
		add(l, from, to, false, true)
		add(l, to, from, false, true)
	}
	groups = slices.DeleteFunc(groups, func(g *group) bool { return len(g.losses) < 2 })
	slices.SortStableFunc(groups, func(a, b *group) int { return cmp.Compare(len(b.losses), len(a.losses)) })
	for _, g := range groups[:min(len(groups), maxPartitions)] {
		for _, replaced := range [][]loss{losses, g.losses} {
			p := plan
			p.Faults = append(slices.Clone(plan.Faults), g.entry())
			p.Choices = slices.DeleteFunc(slices.Clone(plan.Choices), func(o decide.Override) bool {
				return slices.ContainsFunc(replaced, func(l loss) bool { return l.entry == o })
			})
			plans = append(plans, p.Format())
		}
	}
	return slices.Compact(plans)
}
