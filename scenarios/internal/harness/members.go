package harness

import (
	"slices"
	"strings"

	"lockstep/internal/event"
	"lockstep/node/broker"
	"lockstep/sim"
)

// JudgeMembers checks whom the committed record trusts. It reports a wrong record at once,
// where the ledger would need further faults to turn it into a loss.
func (r *Run) JudgeMembers() {
	if r.Setup.Mode != broker.ModeController {
		return
	}
	r.eachCommit(event.SetAltered, r.checkProposedIncarnations)
	if r.Setup.All {
		r.eachCommit(event.BrokerRegistered, r.checkElectable)
		r.eachCommit(event.Elected, r.checkAllBack)
	}
}

// checkElectable checks P1: a restarted member that stays electable holds what was acknowledged.
func (r *Run) checkElectable(e event.Event) {
	rec, node := r.Truth.Refresh(e.Group), r.Truth.Node(e.Group, e.Broker)
	b := r.BrokerAt(node)
	if b == nil || b.Status().Self.String() != e.Text || rec.Unclean || rec.Epoch > r.Judge.led[e.Group] || r.silentlyDamaged(node) {
		return
	}
	for i := range rec.Members {
		if m := &rec.Members[i]; m.ID == e.Broker && m.Electable && rec.Set.Union(rec.Retained).Has(m.ID) {
			r.Judge.Ledger.StaysElectable(e.Group, m.ID, e.At)
		}
	}
}

// silentlyDamaged reports whether a node may have lost bytes without any way to know it.
func (r *Run) silentlyDamaged(node string) bool {
	return slices.ContainsFunc(r.Judge.Struck, func(s Struck) bool {
		return s.Fault.Kind.Destructive() && s.Fault.Kind != sim.WipeDisk && slices.Contains(s.Fault.Nodes, node)
	})
}

// checkProposedIncarnations checks P2: a set names no incarnation that started after it was last proposed.
func (r *Run) checkProposedIncarnations(e event.Event) {
	var late *event.Event
	for i := range slices.Backward(r.Judge.Events) {
		switch x := &r.Judge.Events[i]; {
		case x.Group != e.Group:
		case x.Kind == event.Started && e.Set.Has(x.Broker) && strings.HasPrefix(x.Text, r.Judge.holding.lives[e.Group][x.Broker]+" "):
			late = x
		case x.Kind == event.AlterProposed && proposal(*x, x.SetEpoch) == proposal(e, e.SetEpoch-1):
			if late != nil {
				r.Fail("members", "untested-incarnation", "set %v, proposed at %s, admits the incarnation of %s that started at %s", e.Set, Instant(x.At), late.Node, Instant(late.At))
			}
			return
		}
	}
}

// checkAllBack checks P16: a broken claim wins no election while a member with an intact one is away.
func (r *Run) checkAllBack(e event.Event) {
	rec := r.Truth.Refresh(e.Group)
	if e.Text != "all-back" || rec.SetEpoch != e.SetEpoch {
		return
	}
	for i := range rec.Members {
		m := &rec.Members[i]
		if node := r.Truth.Node(e.Group, m.ID); m.Electable && rec.Retained.Has(m.ID) && !r.Truth.up(node) && !r.silentlyDamaged(node) {
			r.Fail("members", "not-all-back", "broker %d is elected as if all were back, but the electable broker %d is down", e.Broker, m.ID)
		}
	}
}
