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
	"lockstep/sim"
	"lockstep/storage"
)

// loss is what a fault takes from a broker, in the terms of the fault model.
type loss uint8

const (
	noLoss    loss = iota
	claimLoss      // nothing, but its store cannot tell: it has crashed with acknowledgements in its page cache, or has a torn write
	diskLoss       // acknowledged bytes, and its store shows it
	untraced       // the same without a trace
	forGood        // the broker itself
)

// returnWithin is how long other faults may go on after an untraced loss, so that its witnesses are
// back within restartedElectionWaitMillis.
const returnWithin = 20 * time.Second

// budget counts the faults of the fault model (docs/fault-model.md) that a group has not healed from.
type budget struct {
	run      *harness.Run
	counted  map[string]counted
	forgot   map[string]ha.MasterEpoch // by group, the epoch in which all controllers lost their disks
	returnBy int64                     // see returnWithin
}

type counted struct {
	loss
	life  *broker.Broker // that was struck, which cannot be the one that heals
	lying bool           // its disk still holds writes that it only claims to have synced
}

// lossOf is what a fault would take from a node.
func (b *budget) lossOf(f *sim.Fault, name string) loss {
	cached := b.countsCache(name) || b.run.Setup.Lossy() && f.When.DiskStep > 0 // it may lead when that step comes
	switch {
	case !harness.IsBroker(name) && f.Kind.Destructive():
		return diskLoss
	case !b.isReplica(name):
		return noLoss
	case f.Kind == sim.DiskLies, f.Kind == sim.PowerLoss && b.counted[name].lying:
		return untraced
	case f.Kind.Destructive(), f.Kind == sim.PowerLoss && cached:
		return diskLoss
	case cached && (f.Kind == sim.CrashExit || f.Kind == sim.CrashSilent), tears(f):
		return claimLoss
	}
	return noLoss
}

// tears reports whether a fault may leave any parts of an unsynced write, which can look like damage.
func tears(f *sim.Fault) bool { return f.Kind == sim.PowerLoss && f.Arg >= 0 }

// countsCache reports whether acknowledgements may rest on a broker's page cache. With ASYNC_FLUSH alone,
// that is so from its election until it has stopped cleanly.
func (b *budget) countsCache(name string) bool {
	r := b.run
	if !r.Setup.Lossy() || !harness.IsBroker(name) {
		return false
	}
	_, flagged := r.Disk(name).CachedFile(storage.NameReceivedAcks)
	return flagged || r.Setup.Class == ha.ClassReceived || r.Truth.Refresh(harness.GroupOf(name)).Master == r.IDOf(name)
}

func (b *budget) isReplica(name string) bool {
	return harness.IsBroker(name) && int(harness.NodeNumber(name)) <= b.run.Setup.Replicas
}

// admits reports whether the model covers these losses on top of those that still count.
func (b *budget) admits(more map[string]loss) bool {
	b.forgive()
	for n, l := range more { // tidy:unordered any decides
		if l > noLoss && !harness.IsBroker(n) { // only wipeControllers takes anything from other nodes
			return false
		}
	}
	for g := range b.run.Setup.Groups {
		losses := map[string]loss{}
		for i := range b.run.Setup.Replicas {
			if n := harness.BrokerNode(g, i); max(more[n], b.counted[n].loss) > noLoss {
				losses[n] = max(more[n], b.counted[n].loss)
			}
		}
		if !b.covers(g, losses) {
			return false
		}
	}
	return true
}

// covers is the fault model for one group.
func (b *budget) covers(g int, losses map[string]loss) bool {
	s, all := &b.run.Setup, slices.Sorted(maps.Values(losses))
	if _, forgot := b.forgot[harness.GroupName(g)]; forgot {
		return len(all) == 0
	}
	if len(all) == 0 || all[len(all)-1] == claimLoss { // any crashes that end
		return true
	}
	gone := len(slices.DeleteFunc(slices.Clone(all), func(l loss) bool { return l != forGood }))
	if len(all) > s.Tolerates() || s.Replicas-gone < s.Copies() {
		return false
	}
	switch s.Mode {
	case broker.ModeClassic:
		return losses[harness.BrokerNode(g, 0)] <= claimLoss && !slices.Contains(all, untraced)
	case broker.ModeDLedger: // a member that has lost bytes needs all others to recover its vote
		return !slices.Contains(all, untraced) && (gone == 0 || gone == len(all))
	case broker.ModeController:
	}
	return s.Leased() || !slices.Contains(all, untraced)
}

// count enters losses that happen now.
func (b *budget) count(losses map[string]loss) {
	for n, l := range losses { // tidy:unordered each is entered alone
		if old := b.counted[n]; l > noLoss {
			b.counted[n] = counted{max(l, old.loss), b.run.BrokerAt(n), old.lying}
		}
		if l == untraced && b.returnBy == 0 {
			b.returnBy = b.run.World.Now() + int64(returnWithin)
		}
	}
}

// countFault enters a fault that strikes now.
func (b *budget) countFault(f *sim.Fault) {
	b.count(b.lossesOf(f))
	for _, n := range f.Nodes {
		if c, known := b.counted[n]; known && (f.Kind == sim.DiskLies || f.Kind == sim.PowerLoss) {
			c.lying = f.Kind == sim.DiskLies
			b.counted[n] = c
		}
	}
}

// countRebuild enters a slave that empties its store because retention has passed it. A DLedger member
// remembers what it held.
func (b *budget) countRebuild(e event.Event) {
	if b.isReplica(e.Node) && b.run.Setup.Mode != broker.ModeDLedger {
		b.count(map[string]loss{e.Node: diskLoss})
	}
}

// countFailedStop enters a broker whose full disk has kept it from noting a clean stop.
func (b *budget) countFailedStop(started event.Event) {
	n := started.Node
	full := slices.ContainsFunc(b.run.Judge.Struck, func(s harness.Struck) bool { return s.Fault.Kind == sim.DiskFull && slices.Contains(s.Fault.Nodes, n) })
	if _, doubts := b.run.Disk(n).DurableSize(storage.NameBrokenClaim); doubts && full && b.run.Setup.Lossy() && b.counted[n].loss == noLoss && b.isReplica(n) {
		b.counted[n] = counted{loss: claimLoss}
	}
}

func (b *budget) lossesOf(f *sim.Fault) map[string]loss {
	losses := map[string]loss{}
	for _, n := range f.Nodes {
		losses[n] = b.lossOf(f, n)
	}
	return losses
}

// forgive drops the faults from which their groups have healed.
func (b *budget) forgive() {
	maps.DeleteFunc(b.counted, func(n string, c counted) bool { return !c.lying && b.run.BrokerAt(n) != c.life && b.healed(n) })
	maps.DeleteFunc(b.forgot, func(group string, epoch ha.MasterEpoch) bool {
		replicas := b.run.Resolve("@brokers/" + string(rune('a'+harness.GroupIndex(group))))
		return b.run.Truth.Refresh(group).Epoch > epoch && !slices.ContainsFunc(replicas, func(n string) bool { return !b.healed(n) })
	})
	if !slices.ContainsFunc(slices.Collect(maps.Values(b.counted)), func(c counted) bool { return c.loss == untraced }) {
		b.returnBy = 0
	}
}

// healed reports whether a broker is ready, has noted on its disk that it no longer doubts its store
// and, in controller mode, is back in a set that reaches the floor.
func (b *budget) healed(name string) bool {
	r, group := b.run, harness.GroupOf(name)
	x := r.BrokerAt(name)
	_, doubts := r.Disk(name).DurableSize(storage.NameBrokenClaim)
	if x == nil || doubts || slices.ContainsFunc(x.Conditions(), func(c node.Condition) bool { return c.Ready && !c.OK }) {
		return false
	}
	if r.Setup.Mode == broker.ModeDLedger {
		size, _ := r.Disk(name).DurableSize(storage.NameRaftVote)
		vote, _ := r.Disk(name).DurableAt(storage.NameRaftVote, 0, int(size))
		return bytes.Contains(vote, []byte("\nintact=true\n"))
	}
	return r.Setup.Mode != broker.ModeController || r.Judge.InSet(group, x.Status().Self) && len(r.Truth.Refresh(group).Set) >= r.Setup.Min
}
