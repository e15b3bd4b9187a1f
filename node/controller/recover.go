package controller

import (
	"fmt"
	"math"
	"slices"
	"time"

	pb "go.etcd.io/raft/v3/raftpb"

	"lockstep/internal/feature"
	"lockstep/internal/ha"
	"lockstep/internal/invariant"
	"lockstep/internal/prng"
	"lockstep/node"
	"lockstep/node/wire"
	"lockstep/storage/raftstore"
)

// Recovery makes one controller the only voter of a new cluster. It starts from its own
// state, from a backup, or from nothing. Each of these may be stale, so no SyncStateSet
// is kept: every group is elected again as under P17.

// A recovery skips the numbers that the lost controllers may have used without its knowledge.
const (
	epochGap    ha.MasterEpoch = 1000
	setEpochGap ha.SetEpoch    = 100_000
	termGap                    = 100_000 // brokers follow the highest term
)

// skipEpochs moves the record above epochs that only absent nodes may know.
func (r *Record) skipEpochs() {
	r.Epoch = max(r.Epoch, r.Highest)
	r.Epoch += max(0, min(epochGap, ha.MaxEpoch-1-r.Epoch))
	r.SetEpoch += max(0, min(setEpochGap, ha.MaxSetEpoch-1-r.SetEpoch))
	r.Highest = r.Epoch
}

// distrust forgets who was master and in sync. A master that sees the new epoch steps down.
func (r *Record) distrust() {
	r.skipEpochs()
	r.Master, r.MasterAt, r.Set, r.Retained = ha.NoBroker, ha.Incarnation{}, nil, nil
	r.Floor, r.Policy, r.MayLack, r.Lost = 0, ha.AckUnknown, 0, true
}

// distrusted reports whether the record awaits its first election after a recovery.
func (r *Record) distrusted() bool { return r.Lost && !r.Elected() }

func (c *Controller) recoverRequest(now node.Now, id node.SessionID, f *wire.Frame) {
	var k wire.Consent
	if !c.decode(id, f, &k) {
		return
	}
	restoring := len(f.Body) > 0
	if code, why := c.recoveryObstacle(now.Mono, restoring); why != "" {
		c.refuse(id, f, code, "%s", why)
		return
	}
	from := Backup{Term: c.term, State: c.newestState()}
	action, source := "controller recover", fmt.Sprintf("its own state at log index %d", c.lastIndex())
	if restoring {
		backup, err := DecodeBackup(f.Body)
		if err == nil {
			err = from.merge(&backup)
		}
		if err != nil {
			c.refuse(id, f, wire.CodeInvalidRequest, "%v", err)
			return
		}
		action, source = "restore", fmt.Sprintf("a backup that is %v old", time.Duration((now.Wall-backup.UnixMillis)/1000)*time.Second)
	} else if c.phase == phaseEmpty {
		source = "an empty state"
	}
	risk := fmt.Sprintf("%s becomes the only controller of a new cluster, from %s (broker groups: %d). Newer audit records and settings are lost. "+
		"Every group stops writing for at least %v, and until all its replicas have reported. If a majority of the old controllers ever runs again, a group can get two masters.",
		c.o.SelfID, source, len(from.State.Groups), c.o.LeaseDuration)
	r := requester(id, f)
	if record := c.auditRecord(now, r, k, action, c.o.SelfID); c.accepted(r, k, &record, risk) {
		from.State.appendAudit(record)
		c.emit(auditEvent(&record))
		c.recovering = r
		c.foundCluster(now, from.State, from.Term+termGap)
	}
}

// recoveryObstacle says why this controller may not found a cluster. A lone voter may take
// a backup, because a cluster of one initialises itself.
func (c *Controller) recoveryObstacle(now node.Time, restoring bool) (code int32, why string) {
	live, total := c.votersWithout(now, 0)
	switch alone := len(c.state.Voters) == 1 && restoring; {
	case c.removed():
		return wire.CodeInvalidRequest, c.o.SelfID + " " + removedRemedy
	case c.leader != 0 && 2*live > total && !alone:
		return wire.CodeInvalidRequest, "the controllers have a quorum (" + c.leaderDetail() + "): replace lost ones with lockstep admin controller remove and add"
	case c.phase == phaseSaving || len(c.store.inFlight) > 0 || c.stopping || now < c.awake.Add(c.o.electionTimeout()):
		return wire.CodeSystemBusy, "this controller has just started, or is writing its store: ask again"
	}
	for _, p := range c.peers {
		// A member that refuses this controller belongs to a cluster that goes on without it.
		if p.up && (p.refused.cluster != "" || c.phase == phaseEmpty && p.heard.cluster != "") {
			return wire.CodeInvalidRequest, fmt.Sprintf("%s at %s runs with controller state: recover that one if it has no quorum, or stop it for good", p.Node, p.Addr)
		}
	}
	if c.leader != 0 && c.lead == nil && slices.Contains(c.conf.GetVoters(), c.raftID) {
		return wire.CodeSystemBusy, c.leaderDetail() + " and was heard a moment ago: ask again"
	}
	return wire.CodeSuccess, ""
}

func (c *Controller) lastIndex() uint64 {
	if c.rn == nil {
		return 0
	}
	last, err := c.log.LastIndex()
	invariant.That(err == nil, "log end: %v", err)
	return max(last, c.applied)
}

// newestState includes the unapplied end of the log, which the lost majority may have committed.
func (c *Controller) newestState() State {
	s, _ := c.State()
	if c.lastIndex() <= c.applied {
		return s
	}
	entries, err := c.log.Entries(c.applied+1, c.lastIndex()+1, math.MaxUint64)
	invariant.That(err == nil, "log entries above %d: %v", c.applied, err)
	for _, e := range entries {
		if _, cmd, err := decodeCommand(e.GetData()); err == nil && e.GetType() == pb.EntryNormal {
			s.apply(cmd)
		}
	}
	return s
}

// merge adds an older backup to b. No epoch of either goes down.
func (b *Backup) merge(older *Backup) error {
	s, old := &b.State, &older.State
	b.Term = max(b.Term, older.Term)
	for _, t := range old.Tombs {
		if at, found := slices.BinarySearchFunc(s.Tombs, t, func(x, y Tombstone) int { return compareKeys(x.Key, y.Key) }); !found {
			s.Tombs = slices.Insert(s.Tombs, at, t)
		}
	}
	for i := range old.Groups {
		from := &old.Groups[i]
		rec := s.group(from.Key)
		if rec == nil {
			rec = s.create(from.Key)
			rec.Members, rec.MinInSync = from.Members, from.MinInSync
		}
		rec.Highest, rec.SetEpoch = max(rec.Highest, from.Highest, from.Epoch), max(rec.SetEpoch, from.SetEpoch)
		rec.NextID, rec.Level = max(rec.NextID, from.NextID), max(rec.Level, from.Level)
	}
	for _, x := range s.Registers {
		(&writeRegister{x.Name, x.Value}).apply(old)
	}
	(&configure{s.Settings}).apply(old)
	for _, record := range s.Audit {
		if !slices.Contains(old.Audit, record) {
			old.appendAudit(record)
		}
	}
	s.Registers, s.Settings, s.Audit = old.Registers, old.Settings, old.Audit
	if max(len(s.Groups), len(s.Tombs)) > maxGroups || len(s.encode()) > raftstore.MaxSnapshotBytes-1<<20 {
		return fmt.Errorf("the backup and this controller's state together exceed %d groups or the size of a snapshot: restore to an empty controller", maxGroups)
	}
	_, err := override(DefaultOptions(), s.Settings)
	return err
}

// foundCluster replaces the store's log by one snapshot; joined then starts Raft on it. The
// new cluster id keeps the old controllers out.
func (c *Controller) foundCluster(now node.Now, s State, term uint64) {
	index := c.lastIndex() + 1
	if c.lead != nil {
		c.endLeadership()
	}
	for len(c.peers) > 0 {
		c.dropPeer(c.peers[0])
	}
	c.addPeers()
	c.rn, c.leader, c.phase, c.why = nil, 0, phaseSaving, "recovering"
	c.raftID, _ = raftID(c.o.SelfID)

	s.Cluster = fmt.Sprintf("%016x", prng.Hash(uint64(now.Wall), term, prng.HashString(string(c.identity.Store))))
	s.Voters, s.Added, s.Removed = []Voter{{c.raftID, c.o.SelfID, c.identity.Store}}, nil, nil
	s.Level, s.Recovered = max(s.Level, feature.Operations), true
	s.Settings = slices.DeleteFunc(s.Settings, func(x Setting) bool { // it may have been turned off since
		o, _ := override(DefaultOptions(), []Setting{x})
		return o.EnableElectUncleanMaster
	})
	for i := range s.Groups {
		s.Groups[i].distrust()
	}
	c.issue(&raftstore.Request{
		Kind: raftstore.KindAppend, Hard: &raftstore.HardState{Term: term, Commit: index},
		Snapshot: &raftstore.Snapshot{Index: index, Term: term, Conf: raftstore.ConfState{Voters: []uint64{c.raftID}}, Data: s.encode()},
	}, nil)
}
