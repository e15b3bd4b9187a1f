package position

import (
	"strings"

	"lockstep/node"
	"lockstep/node/broker/internal/commitlog"
	"lockstep/node/broker/internal/config"
	"lockstep/node/broker/internal/metadata"
)

// Tracker judges the positions of a broker's consumers. All of its own state is volatile.
type Tracker struct {
	o       *config.Options
	tables  Tables
	log     Log
	broker  Broker
	members Members

	records    records
	fences     fences
	beginnings beginnings

	sideChoices sideChoices
	newcomers   map[node.SessionID]node.Time // until when their pulls wait for a heartbeat

	// The rest lasts as long as a master's role.
	tail        lostTail
	retries     retries
	promoted    promotionEnds
	openStarts  map[metadata.OffsetKey]*openStart
	pullTimes   map[metadata.OffsetKey]int64 // see PulledAt
	filterUses  map[metadata.OffsetKey]*filterUses
	membersBack node.Time // its predecessor's members have sent a heartbeat by then
}

// NewTracker returns a tracker that has seen no connection.
func NewTracker(o *config.Options, n Needs) *Tracker {
	return &Tracker{
		o: o, tables: n.Tables, log: n.Log, broker: n.Broker, members: n.Members,
		records:    records{bySession: map[node.SessionID]map[metadata.GroupQueue]record{}},
		fences:     fences{},
		beginnings: beginnings{bySession: map[node.SessionID]*sessionBeginnings{}},
		newcomers:  map[node.SessionID]node.Time{},
		retries:    retries{turn: 1, failed: map[metadata.GroupQueue]failedSendBack{}},
		openStarts: map[metadata.OffsetKey]*openStart{},
		pullTimes:  map[metadata.OffsetKey]int64{},
		filterUses: map[metadata.OffsetKey]*filterUses{},
	}
}

// Promotion is what a new master knows of its log.
type Promotion struct {
	MayLackTail bool // consumers may have read records that it lacks
	OwnLog      bool // it knows of no loss, so only a revert to a snapshot can have caused one
	FirstMaster bool // the log was empty, so no consumer can have missed a predecessor
}

// RoleChanged forgets what the broker has learned as a master.
func (t *Tracker) RoleChanged() {
	t.endDoubt()
	t.retries.doubtAll()
	t.promoted = promotionEnds{}
	clear(t.openStarts)
	clear(t.pullTimes)
	clear(t.filterUses)
	t.membersBack = 0
}

// Promoted follows RoleChanged at a new master.
func (t *Tracker) Promoted(now node.Time, p Promotion) {
	if p.MayLackTail {
		t.tail = lostTail{
			until:   now.Add(lostTailTime),
			ownLog:  p.OwnLog,
			ends:    t.broker.QueueEnds(),
			served:  map[metadata.GroupQueue]int64{},
			starts:  map[metadata.GroupQueue]int64{},
			reached: map[broadcasterQueue]int64{},
		}
	}
	if !p.FirstMaster {
		t.membersBack = now.Add(membersReturn)
		t.promoted = promotionEnds{until: now.Add(discoveryTime), log: t.log.End(), ends: t.broker.QueueEnds()}
	}
}

// SessionDown forgets a connection.
func (t *Tracker) SessionDown(s node.SessionID) {
	t.records.dropSession(s)
	t.beginnings.dropSession(s)
	delete(t.newcomers, s)
}

// evidenceAt is what the broker knows of an offset, whoever has named it.
func (t *Tracker) evidenceAt(k metadata.GroupQueue, offset int64) evidence {
	b := t.broker.Bounds(k.Topic, k.Queue)
	e := evidence{offset: offset, stored: t.storedOffset(k), visible: b.Visible, end: b.End}
	e.unproven = t.log.Unproven()
	e.leaseEnded = t.log.IsMaster() && !t.log.Leads(t.now())
	e.limit = max(t.tail.ends[commitlog.QueueKey{Topic: k.Topic, ID: k.Queue}], e.stored, b.First)
	e.start, e.hasStart = t.tail.starts[k]
	e.ownLog, e.served = t.tail.ownLog, t.tail.served[k]
	return e
}

// evidenceOf adds what it knows of the consumer behind a pull.
func (t *Tracker) evidenceOf(p *Pull) evidence {
	e := t.evidenceAt(p.Queue, p.Offset)
	e.progress, e.broadcast = p.Progress, p.Broadcast
	if m := t.marksFor(p.Origin, p.Queue, metadata.NoOffset); m != nil {
		e.stored = m.of(m.own)
		e.changedFilter = m.doubts(m.state.Readers, m.member, e.pushes())
	}
	return e
}

// storedOffset is a group's committed offset, or metadata.NoOffset.
func (t *Tracker) storedOffset(k metadata.GroupQueue) int64 {
	return t.tables.Committed(keyOf(k), k.Queue)
}

func (t *Tracker) now() node.Time { return t.broker.Now().Mono }

func keyOf(k metadata.GroupQueue) metadata.OffsetKey {
	return metadata.OffsetKey{Group: k.Group, Topic: k.Topic}
}

// detached copies names that may point into a frame.
func detached(k metadata.GroupQueue) metadata.GroupQueue {
	return metadata.GroupQueue{Group: strings.Clone(k.Group), Topic: strings.Clone(k.Topic), Queue: k.Queue}
}
