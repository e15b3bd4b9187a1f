package worlds

import (
	"bytes"
	"maps"
	"slices"
	"time"

	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/broker"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/harness/judge"
	"lockstep/scenarios/internal/steps"
	"lockstep/sim"
	"lockstep/storage"
)

// losses are by node.
type losses map[string]judge.Loss

// returnWithin is how long other faults may go on after a loss that needs witnesses, so that those are
// back within restartedElectionWaitMillis.
const returnWithin = 20 * time.Second

// budget holds the truth's account of losses against the fault model (docs/fault-model.md).
type budget struct {
	run    *harness.Run
	armed  []*sim.Fault              // crashes that wait for a file operation
	forgot map[string]ha.MasterEpoch // by group, the epoch in which the controllers lost their record
}

func (b *budget) replicas() (all []string) {
	for g := range b.run.Setup.Groups {
		for i := range b.run.Setup.Replicas {
			all = append(all, harness.BrokerNode(g, i))
		}
	}
	return all
}

// counted returns the replicas' losses from which their groups have not healed.
func (b *budget) counted() losses {
	b.forgive()
	all := losses{}
	for _, n := range b.replicas() {
		l, _ := b.run.Truth.Counted(n)
		for _, f := range b.armed {
			if f.Fired == 0 && f.Refused == "" && f.Nodes[0] == n {
				l = max(l, b.run.Truth.LossOf(f, n))
			}
		}
		if slices.Contains(b.run.Gone, n) {
			l = judge.ForGood
		}
		if l > judge.NoLoss {
			all[n] = l
		}
	}
	return all
}

// unused reports whether no fault of the model counts.
func (b *budget) unused() bool { return len(b.counted())+len(b.forgot) == 0 }

// returnBy is when all faults must have ended, or 0; see returnWithin.
func (b *budget) returnBy() (at int64) {
	b.forgive()
	for _, n := range b.replicas() {
		if _, since := b.run.Truth.Counted(n); since > 0 && (at == 0 || since+int64(returnWithin) < at) {
			at = since + int64(returnWithin)
		}
	}
	return at
}

func (b *budget) lossesOf(f *sim.Fault) losses {
	all := losses{}
	for _, n := range f.Nodes {
		all[n] = b.run.Truth.LossOf(f, n)
	}
	return all
}

// admits reports whether the model covers these losses on top of those that still count.
func (b *budget) admits(more losses) bool {
	for n, l := range more { // tidy:unordered any decides
		if l > judge.NoLoss && !harness.IsBroker(n) { // the verbs for controllers' disks have their own conditions
			return false
		}
	}
	counted := b.counted()
	for g := range b.run.Setup.Groups {
		group := losses{}
		for i := range b.run.Setup.Replicas {
			if n := harness.BrokerNode(g, i); max(more[n], counted[n]) > judge.NoLoss {
				group[n] = max(more[n], counted[n])
			}
		}
		if !b.covers(g, group) {
			return false
		}
	}
	return true
}

// covers is the fault model for one group.
func (b *budget) covers(g int, group losses) bool {
	s, all := &b.run.Setup, slices.Sorted(maps.Values(group))
	if _, forgot := b.forgot[harness.GroupName(g)]; forgot {
		return len(all) == 0
	}
	if len(all) == 0 || all[len(all)-1] == judge.ClaimLoss { // any crashes that end
		return true
	}
	gone := len(slices.DeleteFunc(slices.Clone(all), func(l judge.Loss) bool { return l != judge.ForGood }))
	if len(all) > s.Tolerates() || s.Replicas-gone < s.Copies() {
		return false
	}
	untraced := slices.Contains(all, judge.Untraced)
	switch s.Mode {
	case broker.ModeClassic:
		master := group[harness.BrokerNode(g, 0)]
		return !untraced && (master <= judge.ClaimLoss || master == judge.RecordLoss && len(all) == 1)
	case broker.ModeDLedger: // a member that has lost bytes needs all others to recover its vote
		return !untraced && (gone == 0 || gone == len(all))
	case broker.ModeController:
	}
	return s.Leased() || !untraced
}

// forgive drops the faults from which their groups have healed.
func (b *budget) forgive() {
	for _, n := range b.replicas() {
		if l, since := b.run.Truth.Counted(n); (l > judge.NoLoss || since > 0) && b.healed(n) {
			b.run.Truth.Forgive(n)
		}
		if b.run.Truth.Outrun(n) && b.healed(n) {
			b.run.Truth.EndOutrun(n)
		}
	}
	maps.DeleteFunc(b.forgot, func(group string, epoch ha.MasterEpoch) bool {
		replicas := b.run.Resolve("@brokers/" + string(rune('a'+harness.GroupIndex(group))))
		return b.run.Truth.Refresh(group).Epoch > epoch && !slices.ContainsFunc(replicas, func(n string) bool { return !b.healed(n) })
	})
}

func (b *budget) healed(name string) bool { return b.unhealed(name) == "" }

// unhealed says why a broker's loss still counts, or is "". The model ends a loss when the broker has noted that,
// so its word is needed. checkDoubt and awaitHealed keep a broker from gaining by a doubt that has no reason.
func (b *budget) unhealed(name string) string {
	r, group := b.run, harness.GroupOf(name)
	x := r.BrokerAt(name)
	loss, _ := r.Truth.Counted(name)
	switch {
	case x == nil || !r.Truth.Whole(name):
		return name + " is down, or its disk lacks bytes that a fault has destroyed"
	case r.Setup.Mode == broker.ModeController && (!r.Judge.InSet(group, x.Status().Self) || len(r.Truth.Refresh(group).Set) < r.Setup.Min):
		return name + " is not in a set that reaches the floor"
	case r.Setup.Mode == broker.ModeController && loss == judge.Untraced && !r.Truth.Rejoined(name): // it may repeat the boot that the set names
		return name + " has not joined the set again"
	case r.Setup.Mode != broker.ModeController && unready(x.Conditions()): // it has no set to be in
		return name + " is not ready"
	}
	_, doubts := r.Disk(name).DurableSize(storage.NameBrokenClaim)
	if r.Setup.Mode == broker.ModeDLedger {
		size, _ := r.Disk(name).DurableSize(storage.NameRaftVote)
		vote, _ := r.Disk(name).DurableAt(storage.NameRaftVote, 0, int(size))
		doubts = doubts || !bytes.Contains(vote, []byte("\nintact=true\n"))
	}
	return steps.Unless(!doubts, name+" still doubts its store")
}

func unready(conditions []node.Condition) bool {
	return slices.ContainsFunc(conditions, func(c node.Condition) bool { return c.Ready && !c.OK })
}

// checkDoubt demands a reason for each doubt of a broker about its store. A DLedger member may learn of a rollback late.
func (b *budget) checkDoubt(e event.Event) {
	r := b.run
	l, _ := r.Truth.Counted(e.Node)
	late := r.Setup.Mode == broker.ModeDLedger && r.Judge.Emptied(e.Node)
	if l == judge.NoLoss && !late && !r.Truth.Outrun(e.Node) {
		r.Fail("members", "needless-doubt", "%s doubts its store, and no fault explains that: %s", e.Node, e.Text)
	}
}

// awaitHealed demands that every loss ends once the faults are over, except that of a disk which still lies.
func (b *budget) awaitHealed() {
	await(b.run, "not-healed", func() string {
		counted := b.counted()
		for _, n := range b.replicas() {
			if l := counted[n]; l > judge.NoLoss && l != judge.ForGood && !b.run.Truth.Lies(n) && b.unhealed(n) != "" {
				return b.unhealed(n)
			}
		}
		return ""
	})
}
