package model

import "slices"

// Disks that lose synced entries without a trace (P25). The controller of the walk remembers no
// earlier report, as if it had restarted before every election.

// rollbackPeriod is the mean number of steps between two such losses.
const rollbackPeriod = 400

// RollingBack returns r with those losses, and with every rule against them on.
func RollingBack(r Rules) Rules {
	r.Rollback, r.AwaitWitness, r.SetWitness = true, true, true
	return r
}

func (w *Walk) rollBack(b *broker) {
	keep := w.rnd.Intn(len(b.log) + 1)
	w.tracef("roll back %d: %d to %d", w.victim, len(b.log), keep)
	b.up, b.role, b.log = false, none, b.log[:keep]
	b.durable, b.platter = min(b.durable, keep), min(b.platter, keep)
}

// admit notes which boots the set has.
func (c *record) admit() {
	for j := range Brokers {
		if c.set.has(j) {
			c.admitted[j] = c.boot[j]
		}
	}
}

// witnessed keeps the candidates that have not restarted, and those whose log reaches as far as
// another member's.
func (w *Walk) witnessed(candidates []int) []int {
	return slices.DeleteFunc(slices.Clone(candidates), func(j int) bool {
		if w.ctl.admitted[j] == w.ctl.boot[j] {
			return false
		}
		for k := range Brokers {
			witness := slices.Contains(candidates, k) || !w.rules.SetWitness && w.brokers[k].up
			if k != j && witness && !longer(w.brokers[k].synced(), w.brokers[j].synced()) {
				return false
			}
		}
		return true
	})
}
