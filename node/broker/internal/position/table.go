package position

import (
	"slices"

	"lockstep/node/broker/internal/metadata"
	"lockstep/node/wire"
)

// This file is pure. The package comment explains its rules.

// positionTable has the rows of each question. The first one that applies decides, and the last one always applies.
var positionTable = [...][]row{
	doubtedPull: {
		{evidence.noPosition, pass, nil},
		{evidence.withinLimit, trust, nil},
		{evidence.servedSince, trust, nil},
		{evidence.startedHere, trust, nil},
		{evidence.endUnproven, stall, nil}, // P7
		// An idle client then takes its position as its progress, and a busy one gets a progress from its first message.
		{evidence.nothingKnown, stall, nil},
		{evidence.pushes, move, func(e evidence) int64 { return min(e.limit, max(e.stored, e.progress)) }},
		{evidence.seeks, trust, nil},
		{evidence.isOfMember, rewind, func(e evidence) int64 { return e.limit }},
		{evidence.withinQueue, pass, nil}, // it is a tool's, or its heartbeat is still to come
		{evidence.noneStored, pass, nil},
		{always, move, func(e evidence) int64 { return e.stored }},
	},
	doubtedCommit: {
		{evidence.withinLimit, pass, nil},
		{evidence.servedSince, pass, nil},
		{evidence.withinQueue, move, func(e evidence) int64 { return e.limit }},
		{always, pass, nil}, // package metadata refuses it
	},
	anyPull: {
		{evidence.withinQueue, pass, nil},
		{evidence.mayBeReplaced, stall, nil},
		{evidence.asksForEnd, moveToEnd, evidence.visibleEnd},
		{evidence.keepsOwnOffsets, moveIfConfirmed, evidence.visibleEnd},
		{evidence.endUnproven, stall, nil},
		// The progress alone proves nothing, because it may count the messages of another log.
		{evidence.noneStored, move, func(evidence) int64 { return 0 }},
		{evidence.noProgress, move, func(e evidence) int64 { return min(e.visible, e.stored) }},
		{always, move, func(e evidence) int64 { return min(e.visible, e.stored, e.progress) }},
	},
	offsetQuery: {
		{evidence.hasOffset, move, func(e evidence) int64 { return e.stored }},
		{evidence.isYoung, move, func(e evidence) int64 { return e.first }},
		{evidence.startFixed, move, func(e evidence) int64 { return e.fixedStart }},
		{always, pass, nil}, // the consumer decides
	},
	gainedQueue: {
		{evidence.mayLackOffset, refuse, nil},
		{evidence.beganInTime, pass, nil},
		{evidence.mayBeReplaced, refuse, nil},
		{evidence.beyondMastersQueue, pass, nil}, // Q6 decides
		{evidence.beganAtEnd, rewind, evidence.groupPosition},
		{always, move, evidence.groupPosition},
	},
	unsteadyPull: {
		{evidence.retriesByItself, trust, nil},
		{evidence.withinResumption, trust, nil},
		{evidence.keepsOwnOffsets, pass, nil}, // A broadcaster and a member with progress 0 look alike before their heartbeats.
		{evidence.mayLackHistory, stall, nil},
		{evidence.beyondQueue, pass, nil}, // Q6 decides
		{evidence.startToCome, pass, nil},
		{evidence.noRoomForStart, trust, nil},
		{evidence.sendBacksFail, stall, nil},
		{always, move, evidence.resumption},
	},
}

type question uint8

const (
	doubtedPull   question = iota // Q4
	doubtedCommit                 // Q4, if it awaits no answer. A tool's commit, a reset and a pop raise the limit.
	anyPull                       // Q6, unless Q4 has stalled or moved it
	offsetQuery                   // Q7, Q8: the target is the answer
	gainedQueue                   // Q9, between Q4 and Q6
	unsteadyPull                  // Q11, after Q9. Until a row trusts the connection, its commits do not count.
)

// ruling is what one row says.
type ruling uint8

const (
	pass            ruling = iota // the rule has no objection
	trust                         // nor has it any to this connection's later positions in the queue
	stall                         // the answer is "no new message", and the pull's commit does not count
	refuse                        // the answer is an error, and the pull's commit does not count
	move                          // the target replaces the position, and the pull's commit does not count
	rewind                        // as move, but the consumer keeps what it has fetched
	moveToEnd                     // the target replaces the position
	moveIfConfirmed               // so it does once this master has proved that it has no successor; else the pull stalls
)

type row struct {
	applies func(evidence) bool
	ruling  ruling
	target  func(evidence) int64 // of a move
}

func decide(q question, e evidence) *row {
	rows := positionTable[q]
	return &rows[slices.IndexFunc(rows, func(r row) bool { return r.applies(e) })]
}

// verdict tells the broker what a row means for a request.
func (r *row) verdict(e evidence) Verdict {
	switch r.ruling {
	case stall:
		return Verdict{Action: Stall}
	case refuse:
		return Verdict{Action: Refuse}
	case move, moveToEnd:
		return moveTo(r.target(e))
	case rewind:
		return Verdict{Action: Rewind, Target: r.target(e)}
	case moveIfConfirmed:
		return Verdict{Action: MoveIfConfirmed, Target: r.target(e)}
	}
	return Verdict{Action: Pass}
}

// storesTarget reports that the target becomes the group's first offset. The client commits it late and
// unconfirmed, and without an offset the queue's next owner might start at the end.
func (r *row) storesTarget(e evidence) bool { return r.ruling == move && e.noneStored() }

// evidence is what a broker knows of one position.
type evidence struct {
	offset       int64 // of the pull or the commit
	progress     int64 // see ProgressOf
	broadcast    bool
	stored       int64 // the group's offset or the member's mark, or metadata.NoOffset
	visible, end int64
	unproven     bool
	leaseEnded   bool

	// These matter only to a consumer that gains a queue.
	first         int64 // the queue's first offset
	young         bool  // when the group started, the first message lay within youngTopicBytes of the log's end
	fixedStart    int64 // see startFor
	hasFixedStart bool
	lowestPull    int64 // see record; metadata.NoOffset if it is not known
	tookEnd       bool  // see Tracker.tookEnd
	changedFilter bool  // see marks.doubts
	atSlave       bool
	notCurrent    bool // the slave refuses offset queries (Q2)

	// These matter only to a connection that is not steady.
	sendsNothingBack bool
	registered       bool // see Consumer
	fromLast         bool
	justFailed       bool // a send-back has failed within retryPause

	// The rest matters only while the master doubts positions.
	limit    int64 // the queue's end at the promotion, or the stored offset if that is higher
	start    int64 // the visible end when this master first said that the group has no offset
	hasStart bool
	ownLog   bool  // see Promotion
	served   int64 // see servedAfterAnswer
	ofMember bool  // see Pull
	chosen   bool  // its consumer has asked for the position, or has reached it under this master
}

const (
	// longestLostTail tells a position from a pull that only wants to learn the queue's end.
	longestLostTail = 1 << 30
	// UnknownProgress is that of a push consumer which has neither read a stored offset nor consumed anything.
	UnknownProgress = -2
	// foreignPosition ends the served range of a group for good.
	foreignPosition = -1
)

func always(evidence) bool { return true }

func (e evidence) noPosition() bool      { return e.offset < 0 || e.offset-e.limit >= longestLostTail }
func (e evidence) withinLimit() bool     { return e.offset <= e.limit }
func (e evidence) withinQueue() bool     { return e.offset <= e.end }
func (e evidence) endUnproven() bool     { return e.unproven }
func (e evidence) noneStored() bool      { return e.stored == metadata.NoOffset }
func (e evidence) pushes() bool          { return e.progress != metadata.NoOffset }
func (e evidence) noProgress() bool      { return e.progress <= 0 } // some clients say 0 for UnknownProgress
func (e evidence) nothingKnown() bool    { return e.noneStored() && e.progress == UnknownProgress }
func (e evidence) keepsOwnOffsets() bool { return !e.pushes() }
func (e evidence) asksForEnd() bool      { return e.offset-e.end >= longestLostTail }
func (e evidence) tracksServed() bool    { return e.ownLog && !e.broadcast }
func (e evidence) servedSince() bool     { return e.tracksServed() && e.offset <= e.served }
func (e evidence) seeks() bool           { return e.chosen && e.withinQueue() }
func (e evidence) isOfMember() bool      { return e.ofMember }
func (e evidence) mayBeReplaced() bool   { return e.leaseEnded }
func (e evidence) hasOffset() bool       { return !e.noneStored() }
func (e evidence) isYoung() bool         { return e.young }
func (e evidence) beganAtEnd() bool      { return e.tookEnd }
func (e evidence) startFixed() bool      { return e.hasFixedStart }

func (e evidence) visibleEnd() int64 { return e.visible }

func (e evidence) beyondMastersQueue() bool { return !e.withinQueue() && !e.atSlave }

func (e evidence) mayLackOffset() bool {
	return e.notCurrent && e.progress == UnknownProgress && e.groupPosition() == metadata.NoOffset
}

func (e *evidence) setFixedStart(start int64) {
	e.fixedStart, e.hasFixedStart = start, start != metadata.NoOffset
}

// groupPosition is where the consumer should have begun, or metadata.NoOffset.
func (e evidence) groupPosition() int64 {
	if e.noneStored() && e.hasFixedStart {
		return e.fixedStart
	}
	return e.stored
}

func (e evidence) retriesByItself() bool  { return e.sendsNothingBack }
func (e evidence) withinResumption() bool { return e.offset <= e.resumption() }
func (e evidence) mayLackHistory() bool   { return e.mayBeReplaced() || e.notCurrent }
func (e evidence) beyondQueue() bool      { return !e.withinQueue() }
func (e evidence) sendBacksFail() bool    { return e.justFailed }
func (e evidence) lacksStart() bool       { return e.fromLast && e.groupPosition() == metadata.NoOffset }
func (e evidence) startToCome() bool      { return e.lacksStart() && !e.registered }
func (e evidence) noRoomForStart() bool   { return e.lacksStart() && e.registered }

// resumption is where a consumer goes on whose own progress proves nothing.
func (e evidence) resumption() int64 { return max(e.groupPosition(), e.first) }

// mayHaveMissed says whether a pull without a progress may be that of a consumer which has missed its offset. The Go client
// begins at the end only if it is told that there is none, and it forgets the progress of all its queues when it gives up one.
func (e evidence) mayHaveMissed(goClient, doubtedHere bool) bool {
	return !goClient || doubtedHere || e.noneStored()
}

// beganInTime is false for a consumer that would skip messages after the group's position. A client says that it knows no
// offset until it has finished a message, so its connection's lowest pull counts, and not this one.
func (e evidence) beganInTime() bool {
	position := e.groupPosition()
	missedOffset := e.progress == UnknownProgress && e.lowestPull > position
	keptQueue := e.changedFilter && !e.atSlave && e.offset > position // A slave's commits prove nothing.
	passedStart := e.tookEnd && e.offset > position
	return position == metadata.NoOffset || !missedOffset && !keptQueue && !passedStart
}

// startedHere serves a new member that has asked on another connection, as Java does with vipChannelEnabled.
// A member from a lost tail looks the same, so it needs a master that knows of no loss.
func (e evidence) startedHere() bool {
	return e.ownLog && e.noneStored() && e.noProgress() && e.hasStart && e.start <= e.offset && e.withinQueue()
}

// servedAfterAnswer extends the served range by an answer that takes the consumer to next.
//
// A master that resumes its own log has lost nothing, unless its store is a snapshot. So what it has since
// served a group, without a gap from a certain position, is certain on all connections. That does not raise the limit.
// A consumer beyond it would be moved there, past messages that another member has fetched and may never consume.
func (e evidence) servedAfterAnswer(next int64) int64 {
	if e.tracksServed() && e.served != foreignPosition && e.offset <= max(e.limit, e.served) {
		return max(e.served, next)
	}
	return e.served
}

// servedAfterDoubt ends the served range at a doubted position outside it. The tail may really be lost then,
// and the range must not grow over that position.
func (e evidence) servedAfterDoubt() int64 {
	if e.tracksServed() && !e.noPosition() && e.offset > max(e.limit, e.served) {
		return foreignPosition
	}
	return e.served
}

// ProgressOf is what a push consumer has consumed, and metadata.NoOffset for a consumer that sets its own position.
// The flag for a commit does not suffice: clients clear it while their route calls this broker a slave, and relays
// when they repeat a pull. Pull consumers and broadcasting ones always say 0, and so may a push consumer.
// Only push consumers pull without a subscription. One that sends it, as the C++ client does, states its version too,
// and has registered on this connection. The group's type would not do, because a tool may read under the group's name.
func ProgressOf(h *wire.PullRequest, broadcast, pushMember bool) int64 {
	commits := h.SysFlag&wire.PullCommitOffset != 0 || h.CommitOffset != 0
	pushes := h.SysFlag&wire.PullSubscription == 0 || (pushMember && h.SubVersion != 0)
	sharesOffsets := pushes && !broadcast
	switch {
	case !commits && !sharesOffsets:
		return metadata.NoOffset
	case h.CommitOffset < 0:
		return UnknownProgress
	}
	return h.CommitOffset
}
