package controller

import (
	"slices"
	"strings"
	"testing"
	"time"

	"lockstep/internal/event"
	"lockstep/internal/feature"
	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/wire"
	"lockstep/storage/raftstore"
)

// image copies the store. The memory store only appends to its entries, or replaces them.
func (l *life) image() raftstore.Memory { return *l.mem }

func (l *life) restore(image raftstore.Memory) {
	l.crash()
	l.mem = &image
	l.start()
}

func (l *life) ready() bool {
	return l.up && !slices.ContainsFunc(l.c.Conditions(), func(c node.Condition) bool { return c.Ready && !c.OK })
}

func (b *bench) followers() (one, other *life) {
	names := slices.DeleteFunc(slices.Clone(b.names), func(name string) bool { return name == b.needLeader().name })
	return b.nodes[names[0]], b.nodes[names[1]]
}

func (b *bench) wantDiscard(l *life, why string) {
	b.t.Helper()
	b.until(l.name+" gives its store up", 20*time.Second, func() bool { return l.exit != nil })
	if !l.exit.Again || !strings.Contains(l.exit.Reason, why) {
		b.t.Errorf("exit %+v, want one that says %q", l.exit, why)
	}
}

// shrink lets the master drop one slave, and returns that one.
func (b *bench) shrink(brokers []*broker) *broker {
	b.t.Helper()
	m := b.master()
	slaves := slices.DeleteFunc(slices.Clone(brokers), func(br *broker) bool { return br == m })
	if code, remark := m.alter(b.record().SetEpoch, 0, m.id, slaves[0].id); code != wire.CodeSuccess {
		b.t.Fatal(remark)
	}
	m.life.Durable, slaves[0].life.Durable = 1000, 1000
	return slaves[1]
}

func TestRollbackToEntriesThatWereNeverCommitted(t *testing.T) {
	b := newBench(t, 3, nil).startAll()
	br := b.group()[0]
	old := b.needLeader()
	b.isolate(old.name)
	for id := range ha.BrokerID(20) {
		br.send(old.name, wire.ReqApplyBrokerID, wire.ApplyBrokerIDRequest{ClusterName: "c", BrokerName: "never", AppliedBrokerID: id + 1, RegisterCheckCode: "x"}, nil, func(*wire.Frame) {})
	}
	b.run(500 * time.Millisecond)
	image := old.image()
	b.until("another leader", 10*time.Second, func() bool { return b.leader() != nil && b.leader() != old })
	b.heal()
	b.until("the old leader follows", 10*time.Second, func() bool { return old.ready() && old.c.Applied() == b.needLeader().c.Applied() })

	old.restore(image)
	b.until("it gives its store up", 10*time.Second, func() bool {
		if _, applied := old.c.Record("never"); applied || old.ready() {
			t.Fatalf("applied an entry that was never committed: %v; ready: %v", applied, old.ready())
		}
		return old.exit != nil
	})
	b.wantDiscard(old, "lost confirmed writes")
}

func TestRolledBackLeaderWaitsForTheHolder(t *testing.T) {
	b := newBench(t, 3, nil).startAll()
	brokers := b.group()
	leader := b.needLeader()
	holder, laggard := b.followers()
	b.isolate(laggard.name)
	image := leader.image()
	b.shrink(brokers)
	want := b.record().SetEpoch
	b.run(3 * time.Second) // the laggard campaigns by now

	b.heal()
	leader.restore(image)
	b.until("a leader", 10*time.Second, func() bool { return b.leader() != nil })
	if rec := b.record(); b.leader() != holder || rec.SetEpoch != want || rec.Doubted {
		t.Errorf("%s leads with set epoch %d of %d, doubted: %v", b.leader().name, rec.SetEpoch, want, rec.Doubted)
	}
}

func TestBlindQuorumElectsNoStaleBroker(t *testing.T) {
	b := newBench(t, 3, nil).startAll()
	brokers := b.group()
	holder := b.needLeader()
	restored, laggard := b.followers()
	laggard.crash()
	image := restored.image()
	stale, epoch := b.shrink(brokers), b.record().Epoch
	b.run(time.Second)
	b.shrink(brokers) // the holder has stored the commit of the first change with this one
	for _, br := range brokers {
		br.silent = br != stale
	}
	holder.crash()
	restored.restore(image)
	laggard.start()
	b.run(time.Minute)
	if rec := b.record(); !rec.Doubted || !rec.Set.Has(stale.id) || rec.Epoch != epoch {
		t.Fatalf("epoch %d after %d, set %v, doubted: %v", rec.Epoch, epoch, rec.Set, rec.Doubted)
	}
	holder.start()
	b.wantDiscard(holder, "the disk of another controller")
}

func TestRestartBesideAnAbsentControllerCostsNothing(t *testing.T) {
	b := newBench(t, 3, nil).startAll()
	b.group()
	before := b.record()
	restarted, absent := b.followers()
	absent.crash()
	restarted.crash()
	restarted.start()
	b.until("the record is doubted", 10*time.Second, func() bool { return b.leader() != nil && b.record().Doubted })
	b.until("the replicas vouch for it", 5*time.Second, func() bool { return !b.record().Doubted })
	b.run(5 * time.Second)
	if rec := b.record(); rec.Doubted || rec.Epoch != before.Epoch || rec.SetEpoch != before.SetEpoch || !restarted.ready() {
		t.Errorf("record %+v after %+v; ready: %v", rec, before, restarted.ready())
	}
}

func TestNewerReportDiscardsTheSet(t *testing.T) {
	b := newBench(t, 3, nil).startAll()
	brokers := b.group()
	images := map[string]raftstore.Memory{}
	for name, l := range b.nodes {
		images[name] = l.image()
	}
	master, stale := b.master(), b.shrink(brokers)
	rec := b.record()
	master.reach.ToldEpoch, master.reach.ToldSetEpoch = rec.Epoch, rec.SetEpoch
	b.run(5 * time.Second)
	if b.count(event.RecordOutdated, "") > 0 {
		t.Fatal("a report of the present state discards the set")
	}

	for _, name := range b.names {
		b.nodes[name].crash()
	}
	for _, name := range b.names {
		b.nodes[name].restore(images[name])
	}
	b.until("an election above the lost epochs", 40*time.Second, func() bool {
		return b.leader() != nil && b.record().Epoch > rec.Epoch && b.master() != nil
	})
	if b.master() == stale || b.count(event.RecordOutdated, "lost entries") == 0 {
		t.Errorf("broker %d is master, and %d is stale:\n%s", b.master().id, stale.id, b.tail(20))
	}
}

func TestDeposedLeaderDiscardsNoSet(t *testing.T) {
	b := newBench(t, 3, nil).startAll()
	brokers := b.group()
	old, master := b.needLeader(), b.master()
	b.isolate(old.name)
	master.reach.ToldEpoch, master.reach.ToldSetEpoch = b.record().Epoch, b.record().SetEpoch+1
	for _, name := range b.names {
		master.unseen[name] = name != old.name
	}
	master.heartbeat(old.name)
	b.until("another leader", 10*time.Second, func() bool { return b.leader() != nil && b.leader() != old })
	master.reach.ToldSetEpoch--
	clear(master.unseen)
	b.shrink(brokers)
	b.heal()
	b.run(10 * time.Second)
	if rec := b.record(); b.count(event.RecordOutdated, "") > 0 || rec.Master != master.id {
		t.Errorf("the record is %+v", rec)
	}
}

func TestMasterOfADoubtedRecordWaitsForItsMembers(t *testing.T) {
	for _, policy := range []ha.AckPolicy{ha.AckAll, 2} {
		b := newBench(t, 3, nil).startAll()
		brokers := b.group()
		master := b.master()
		slaves := slices.DeleteFunc(slices.Clone(brokers), func(br *broker) bool { return br == master })
		master.policy = policy
		master.alter(b.record().SetEpoch, 0, 1, 2, 3)
		restarted, absent := b.followers()
		absent.crash()
		restarted.crash()
		slaves[0].silent = true // it may have won an election that the two others know of
		restarted.start()
		b.until("the record is doubted", 10*time.Second, func() bool { return b.leader() != nil && b.record().Doubted })

		grants := len(master.grants)
		b.run(20 * time.Second)
		code, _ := master.alter(b.record().SetEpoch, 0, master.id, slaves[1].id)
		if leased := len(master.grants) > grants; code != wire.CodeSystemBusy || leased != (policy == ha.AckAll) {
			t.Errorf("policy %d: the change of the set ends with code %d; leased: %v", policy, code, leased)
		}
		if policy == ha.AckAll && !master.grants[len(master.grants)-1].Doubted {
			t.Error("a grant under the doubt would confirm the master")
		}
		b.run(12 * time.Second)
		if code, remark := master.alter(b.record().SetEpoch, 0, master.id, slaves[1].id); code != wire.CodeSuccess || master.lease < b.now {
			t.Errorf("policy %d, after the wait: %s; the lease ends at %d", policy, remark, master.lease)
		}
	}
}

// loseBranch lets two controllers commit a change of the set, after some restarts of one, while the old leader is
// down. One of the two is then rolled back, and commits with the old leader. The other is the holder of the lost branch.
func (b *bench) loseBranch(restarts int) (holder *life, others []*life) {
	brokers := b.group()
	laggard := b.needLeader()
	holder, restored := b.followers()
	image := restored.image()
	laggard.crash()
	settled := func() bool { return b.leader() != nil && !b.record().Doubted }
	for range restarts {
		holder.crash()
		holder.start()
		b.run(10 * time.Second)
	}
	b.until("a leader of the first branch", 10*time.Second, settled)
	b.shrink(brokers)
	b.shrink(brokers)
	holder.crash()
	restored.restore(image)
	laggard.start()
	b.run(10 * time.Second)
	b.until("a leader of the second branch", 10*time.Second, settled)
	return holder, []*life{laggard, restored}
}

func TestOnlyTheHolderOfALostBranchGivesUpItsStore(t *testing.T) {
	for restarts := range 5 { // with each, the lost branch has higher terms
		b := newBench(t, 3, nil).startAll()
		holder, others := b.loseBranch(restarts)
		holder.start()
		b.wantDiscard(holder, "the disk of another controller")
		b.run(5 * time.Second)
		for _, l := range others {
			if !l.ready() {
				t.Errorf("after %d restarts %s is not ready: %+v", restarts, l.name, l.exit)
			}
		}
	}
}

func TestSnapshotOfALostBranchReplacesNothing(t *testing.T) {
	for restarts := range 8 {
		b := newBench(t, 3, func(o *Options) { o.SnapshotEvery, o.KeepEntries = 1, 0 }).startAll()
		holder, _ := b.loseBranch(restarts)
		epoch := b.record().Epoch
		holder.start()
		b.run(20 * time.Second)
		if now := b.record().Epoch; now != epoch {
			t.Errorf("after %d restarts the holder's return moves the epoch from %d to %d", restarts, epoch, now)
		}
	}
}

func TestWinnerOfALostElectionOutdatesADoubtedRecord(t *testing.T) {
	for name, c := range map[string]struct {
		byMaster, doubted bool
		ahead             ha.MasterEpoch
		outdated          bool
	}{
		"another master of the same epoch": {doubted: true, outdated: true},
		"a master of the next epoch":       {doubted: true, ahead: 1, outdated: true},
		"the record's own master":          {doubted: true, byMaster: true},
		"a record that nobody doubts":      {ahead: 1},
	} {
		b := newBench(t, 3, nil).startAll()
		brokers, master := b.group(), b.master()
		reporter := brokers[slices.IndexFunc(brokers, func(br *broker) bool { return (br == master) == c.byMaster })]
		reporter.reach.LedEpoch = b.record().Epoch + c.ahead
		if c.doubted {
			b.restartBlindly()
		}
		b.run(15 * time.Second)
		if outdated := b.count(event.RecordOutdated, "") > 0; outdated != c.outdated {
			t.Errorf("%s: outdated: %v", name, outdated)
		}
	}
}

// restartBlindly restarts one follower while the other is down.
func (b *bench) restartBlindly() {
	restarted, absent := b.followers()
	absent.crash()
	restarted.crash()
	restarted.start()
}

func TestWinnerThatNeverLedIsNotTrustedUnderADoubt(t *testing.T) {
	b := newBench(t, 3, nil).startAll()
	brokers, old := b.group(), b.master()
	for _, br := range brokers {
		br.life.Level, br.mute, br.silent = feature.Supported, true, br == old
	}
	b.until("another master", 30*time.Second, func() bool { return b.master() != old })
	stale := b.record().Epoch
	b.restartBlindly()
	b.until("the record is doubted", 10*time.Second, func() bool { return b.leader() != nil && b.record().Doubted })

	old.silent, old.life.Durable = false, 1000 // it went on under controllers that never had that election
	b.until("a new election", 20*time.Second, func() bool { return b.leader() != nil && b.record().Epoch > stale })
	elected := b.record().Epoch
	if b.master() != old {
		t.Errorf("broker %d is master, and %d has the longest log", b.master().id, old.id)
	}
	b.run(25 * time.Second)
	if rec := b.record(); rec.Epoch != elected {
		t.Errorf("epoch %d follows %d, although that was elected under the doubt", rec.Epoch, elected)
	}
}
