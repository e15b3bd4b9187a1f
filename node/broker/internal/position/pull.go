package position

import (
	"lockstep/node"
	"lockstep/node/broker/internal/metadata"
)

// Pull is a pull that has passed the checks of role, rights and filter.
type Pull struct {
	Origin
	Queue     metadata.GroupQueue
	Offset    int64
	Progress  int64 // see ProgressOf
	Broadcast bool  // its member broadcasts, or it relies on the subscription of a broadcasting group
	OfMember  bool  // its consumer has sent a heartbeat on this connection, or a forwarder has named it
	// Broadcaster is a hash of that consumer's client id if it broadcasts, and otherwise 0.
	Broadcaster uint64
	Habits
}

// Habits are those of wire.Habits that concern a client's commits.
type Habits struct {
	KeepsOffset     bool // KeepsOffsetAfterMove
	CommitsFailures bool // CommitsAfterFailedSendBack
}

// Arrival is what matters of a pull only when it arrives.
type Arrival struct {
	Consumer        Consumer // on its connection
	Commits         bool
	CommitOffset    int64
	OneWay          bool
	OwnSubscription bool // it carries its filter
	Versioned       bool // it states its filter's version, which the pull consumer of the C++ client does not
	GoClient        bool
	Waited          bool // after the verdict Await
}

// Pull judges a pull when it arrives. If the pull passes at a master, it also stores the offset that the pull carries.
// A pull that passes may still lie outside its queue: see Tracker.BeyondEnd.
func (t *Tracker) Pull(p *Pull, a *Arrival) Verdict {
	if !a.Consumer.Broadcasts && t.awaitsSearch(p.Queue) {
		return Verdict{Action: Await}
	}
	t.fenceProgress(p)
	t.noteFirstPull(p, a)
	if !a.OneWay { // Nobody would hear of a move.
		if v := t.Redirect(p); v.Action != Pass {
			return v
		}
		if v, _ := t.CheckLostTail(p); v.Action != Pass {
			return v
		}
	}
	if !a.OneWay && a.Consumer.Broadcasts {
		if v := t.checkBroadcaster(p, &a.Consumer); v.Action != Pass {
			return v
		}
	}
	hasMarks := false
	if shares := !a.OneWay && !a.Consumer.Broadcasts; shares {
		several := t.joinFilters(keyOf(p.Queue), &a.Consumer)
		if v := t.checkBeginning(p, a, several); v.Action != Pass {
			return v
		}
		if v := t.checkRetries(p, a); v.Action != Pass {
			return v
		}
		t.hasBegun(p)
		if t.awaitsHeartbeat(p, a) {
			return Verdict{Action: Stall}
		}
		// Only a tool pulls with its own subscription and without a heartbeat. It gets what it asks for.
		ofMember := a.Consumer.Registered || p.Forwarded != nil || !a.OwnSubscription
		hasMarks = several && ofMember
	}
	if !t.log.IsMaster() {
		return Verdict{Action: Pass}
	}
	if !hasMarks {
		t.commitFromPull(p, a)
		return Verdict{Action: Pass}
	}
	t.noteReading(p) // It may give the proof that the commit needs.
	t.commitFromPull(p, a)
	return t.planReplay(p)
}

// joinFilters reports whether a group has several filters. A master first adds that of a member whose heartbeat came
// before the promotion.
func (t *Tracker) joinFilters(k metadata.OffsetKey, c *Consumer) (several bool) {
	sub := t.tables.Subscription(k)
	if c.Subscription != nil && sub != nil && sub.Find(c.digest()) < 0 && t.log.IsMaster() {
		t.addFilter(k, c.Subscription.Filter())
		sub = t.tables.Subscription(k)
	}
	return sub.Differs()
}

// checkBeginning objects to a pull that has not begun where its group stands (Q9). Otherwise the pull may fix the group's start.
func (t *Tracker) checkBeginning(p *Pull, a *Arrival, severalFilters bool) Verdict {
	k, c := p.Queue, &a.Consumer
	t.adoptSideChoice(p)
	tookEnd := t.tookEnd(p, c)
	knowsOffset := p.Progress > 0 || p.Progress != UnknownProgress && t.storedOffset(k) != metadata.NoOffset && !tookEnd
	if knowsOffset {
		t.records.forgetPulls(p.Session, k)
	}
	if knowsOffset && !severalFilters || p.Offset < 0 {
		return Verdict{Action: Pass}
	}
	atMaster := t.log.IsMaster()
	// The C++ client can pull before its first heartbeat. At a new master, that must not cost it the allowance.
	early := !c.Registered && p.Progress == UnknownProgress
	mayWait := c.Registered && !c.isApplication() || early && !a.Waited && !t.records.get(p.Session, k).lowestPull.known
	if mayWait && !knowsOffset && t.awaitsStart(c, k, c.Registered || t.awaitsClients()) {
		return Verdict{Action: Await}
	}
	e := t.evidenceOf(p)
	e.atSlave = !atMaster
	e.notCurrent = e.atSlave && !t.broker.IsCurrent()
	e.tookEnd = tookEnd
	e.lowestPull = metadata.NoOffset
	if !knowsOffset && e.mayHaveMissed(a.GoClient, t.records.get(p.Session, k).lowestPull.known) {
		e.lowestPull = t.records.notePull(p.Session, k, p.Offset)
		e.setFixedStart(t.startFor(c, k))
	}
	v := decide(gainedQueue, e).verdict(e)
	if atMaster && c.mayBeApplication() && e.keepsOwnOffsets() && e.lowestPull != metadata.NoOffset {
		t.notePullTime(keyOf(k))
	}
	if (v.Action == Pass || v.Action == Rewind) && atMaster && c.isApplication() && c.FromLast && e.lowestPull != metadata.NoOffset {
		t.startAtPull(k, e.lowestPull)
	}
	if v.Action == Rewind && c.isApplication() { // One that heeds no move would never get a message.
		t.hasBegun(p)
	}
	if v.Action == Pass && atMaster && (c.Registered || early) && e.lowestPull != metadata.NoOffset {
		t.lowerStart(k, e.lowestPull)
	}
	return v.because(MissedOffset)
}

// Begins follows a request for a queue's end, or for the offset of a time, by a client that begins there after a failed
// offset query (Q9). No broker sees it give up a queue, nor need the query have arrived. So this request is the only sign
// that the connection's earlier pulls belong to an earlier turn.
func (t *Tracker) Begins(s node.SessionID, topic string, queue int32) {
	t.records.forgetPullsOfAllGroups(s, topic, queue)
}

// commitFromPull stores the offset that a pull carries to a master, unless Q6 will stall or move the pull.
func (t *Tracker) commitFromPull(p *Pull, a *Arrival) {
	e := t.evidenceOf(p)
	switch r := decide(anyPull, e); {
	case r.ruling == move, r.ruling == stall:
		t.storeTarget(p.Queue, r, e)
	case a.Commits:
		if v := t.Commit(p.Session, p.Queue, a.CommitOffset, p.Habits); v.Action != Stall {
			t.broker.StoreOffset(p.Origin, p.Queue, v.Target)
		}
	}
}

func (t *Tracker) storeTarget(k metadata.GroupQueue, r *row, e evidence) {
	if r.storesTarget(e) {
		t.broker.StoreOffset(Origin{}, k, r.target(e))
	}
}

// BeyondEnd judges a pull against its queue's end (Q6). The queue may grow while a pull waits, so the broker asks when it
// is about to answer. It changes nothing.
func (t *Tracker) BeyondEnd(p *Pull) Verdict {
	e := t.evidenceOf(p)
	return decide(anyPull, e).verdict(e).because(BeyondEnd)
}

// OffsetOf is the offset that the pull's consumer has stored, or metadata.NoOffset.
func (t *Tracker) OffsetOf(p *Pull) int64 { return t.evidenceOf(p).stored }
