package model

// Early elections (P22). Under all-in-sync the walk elects at any moment, and the old
// master goes on until it hears of its successor. The evidence of a master's death is
// not modelled, because safety must not depend on it.

// waitsForLease reports whether the next election ends the old master's acknowledgements.
// Below the floor there are none to end.
func (w *Walk) waitsForLease() bool {
	return w.rules.Count > 0 && !w.rules.SkipLease && w.ctl.set.size() >= w.rules.MinInSync
}

// checkSuccessor checks a deposed master's promises against a successor that already serves.
func (w *Walk) checkSuccessor(old *broker) {
	next := &w.brokers[w.ctl.master]
	if old.epoch < w.ctl.epoch && next.role == master && next.epoch == w.ctl.epoch {
		w.checkLoss(w.ctl.master)
	}
}
