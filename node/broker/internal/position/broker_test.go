package position

import (
	"slices"

	"lockstep/node"
	"lockstep/node/broker/internal/commitlog"
	"lockstep/node/broker/internal/config"
	"lockstep/node/broker/internal/metadata"
	"lockstep/node/wire"
)

// The searches call a real Tracker. A search needs small, comparable states, so each request gets a new tracker: it is
// loaded from a brokerState, and its state is stored there again. This file holds no rule about positions.

const (
	maxMembers = 2
	// Each member has a connection with its own number. tool is that of a client without a heartbeat.
	tool         = maxMembers
	formerMaster = tool + 1
	connections  = formerMaster + 1

	none = int8(metadata.NoOffset)
)

// The group's filters.
const (
	narrow int8 = iota
	wide
)

var modelFilters = [...]metadata.Filter{narrow: metadata.NewFilter(wire.ExpressionTag, "A"), wide: metadata.NewFilter(wire.ExpressionTag, "A||B")}

var modelQueue = metadata.GroupQueue{Group: "G", Topic: "T"}

// readerState is the version of a member's subscription, compared with its present one.
type readerState int8

const (
	noReader readerState = iota
	earlierVersion
	presentVersion
)

// brokerState is what a broker knows of one queue and one group.
type brokerState struct {
	modelTables
	end       int8
	elsewhere smallOffset // the queue's end when the group began at another broker group, whose master answers

	// The rest is the tracker's.
	doubt         modelDoubt
	fence         [5]int8 // see packFence
	lowestPull    [connections]smallOffset
	toldNoneAt    [connections]smallOffset
	choices       [connections]choice
	nextEnds      [connections]smallOffset
	sideChoice    bool        // the tool's connection has one
	sideEnd       smallOffset // of that choice
	steady        [connections]bool
	promotedAt    smallOffset // the queue's end then, while the master awaits clients
	openStart     smallOffset
	openOfMember  bool
	begunDirectly bool // the first member has become a reader of the wide filter on its own connection
}

// modelTables is the replicated part.
type modelTables struct {
	stored, start int8 // or none
	named         [2]bool
	marks         [2]int8                    // or none
	readers       [maxMembers][2]readerState // by member and filter
}

var emptyTables = modelTables{stored: none, start: none, marks: [2]int8{none, none}}

// modelDoubt is lostTail for one queue. Its zero value doubts nothing.
type modelDoubt struct {
	on, ownLog     bool
	oldEnd, served int8
	start          smallOffset
	trusted        [connections]bool
}

// smallOffset is an optionalOffset.
type smallOffset struct {
	offset int8
	known  bool
}

func small(offset int64, known bool) smallOffset {
	return smallOffset{int8(offset), known}
}

func (o smallOffset) large() optionalOffset {
	return optionalOffset{int64(o.offset), o.known}
}

func packFence(f fence) [5]int8 {
	return [5]int8{int8(f.latest.low), int8(f.latest.high), int8(f.earlier.low), int8(f.earlier.high), int8(f.idleAt)}
}

func unpackFence(f [5]int8) fence {
	return fence{latest: span{int64(f[0]), int64(f[1])}, earlier: span{int64(f[2]), int64(f[3])}, idleAt: int64(f[4])}
}

type requestKind int8

const (
	pullRequest requestKind = iota
	commitRequest
	toolCommit // it awaits an answer
	queryRequest
	endRequest // after a failed query
	endChosen  // after the answer that there is no offset
	firstHeartbeat
	laterHeartbeat
	peersAnswer
	missedMessage   // a pull has found the first message that an orderly consumer has missed
	refusedSendBack // The pause after it is over by the next request.
	promotionNotice
	sessionEnd
)

// request is one call of a broker.
type request struct {
	kind       requestKind
	connection int8
	sender     modelConsumer
	at         conditions

	offset                             int8
	progress, commitOffset             int8 // of a pull
	commits, ownSubscription, goClient bool
	habits                             Habits
	unanswered                         bool // a pull that finds nothing stays held
	promotion                          Promotion
}

// modelConsumer is the member that has sent a heartbeat on the request's connection, or that a former master names.
// The zero value is nobody.
type modelConsumer struct {
	member, filter int8
	version        readerState
	sole           bool // see SoleFilter
	polls          bool // it is a pull consumer
	resubscribed   bool // the broker has a later filter of it
}

// conditions are the facts about a broker that no request changes.
type conditions struct {
	slave, notCurrent bool
	leaseEnded        bool
	ordered           bool // the group has locked the queue
	noRoom            bool // for a further first pull
}

// answer is a Verdict, or what a heartbeat needs of Subscribed.
type answer struct {
	action         Action
	target         int8
	except         [2]bool // by filter
	inOrder        bool
	sole, unstored bool
}

type call struct {
	before  brokerState
	request request
}

type outcome struct {
	after  brokerState
	answer answer
}

// outcomes saves time: the same few calls occur in millions of states. Each search clears it, so searches
// must not run in parallel.
var outcomes = map[call]outcome{}

// serve lets a tracker judge a request.
func (b *brokerState) serve(r request) answer {
	c := call{*b, r}
	o, known := outcomes[c]
	if !known {
		broker := loadBroker(b, r)
		o.answer = broker.serve()
		broker.tracker.Check(func(node.SessionID) bool { return true })
		o.after = broker.state()
		outcomes[c] = o
	}
	*b = o.after
	return o.answer
}

// disconnect replaces a connection with a new one.
func (b *brokerState) disconnect(connection int8) {
	b.serve(request{kind: sessionEnd, connection: connection})
}

// forgetChoice drops the note that a connection was told no offset, so that there are fewer states.
func (b *brokerState) forgetChoice(connection int8) {
	b.toldNoneAt[connection], b.choices[connection], b.nextEnds[connection] = smallOffset{}, noChoice, smallOffset{}
}

// pullOf makes the request for a pull's header.
func pullOf(connection int8, h *wire.PullRequest, pushMember bool) request {
	return request{
		kind: pullRequest, connection: connection,
		offset: int8(h.QueueOffset), progress: int8(ProgressOf(h, false, pushMember)), commitOffset: int8(h.CommitOffset),
		commits: h.SysFlag&wire.PullCommitOffset != 0, ownSubscription: h.SysFlag&wire.PullSubscription != 0,
	}
}

func sessionOf(connection int8) node.SessionID { return node.SessionID(connection) + 1 }

func modelReader(member, filter int8, version readerState) metadata.Reader {
	return metadata.Reader{Client: uint64(member) + 1, Filter: modelFilters[filter].Digest, Version: int64(version)}
}

func filterIndex(digest metadata.FilterDigest) int {
	return marks{filters: modelFilters[:]}.index(digest)
}

func loadBroker(s *brokerState, r request) *modelBroker {
	b := &modelBroker{request: r, end: int64(s.end), stored: int64(s.stored), subscription: s.subscription(), elsewhere: s.elsewhere}
	t := NewTracker(&config.Options{}, Needs{Tables: b, Log: b, Broker: b, Members: b})
	b.tracker = t
	queue := commitlog.QueueKey{Topic: modelQueue.Topic}
	if d := s.doubt; d.on {
		t.Promoted(t.now(), Promotion{MayLackTail: true, OwnLog: d.ownLog, FirstMaster: true})
		t.tail.ends[queue] = int64(d.oldEnd)
		t.tail.served[modelQueue] = int64(d.served)
		if d.start.known {
			t.tail.starts[modelQueue] = int64(d.start.offset)
		}
	}
	if s.promotedAt.known {
		t.Promoted(t.now(), Promotion{})
		t.promoted.ends[queue] = int64(s.promotedAt.offset)
	}
	for c := range int8(connections) {
		t.records.set(sessionOf(c), modelQueue, record{trusted: s.doubt.trusted[c], lowestPull: s.lowestPull[c].large(),
			toldNoneAt: s.toldNoneAt[c].large()})
		t.records.setChoice(sessionOf(c), modelQueue.Topic, modelQueue.Queue, record{choice: s.choices[c], nextEnd: s.nextEnds[c].large()})
		if s.steady[c] {
			t.makeSteady(sessionOf(c), modelQueue)
		}
	}
	if s.sideChoice {
		t.sideChoices.toldNoOffset(t.now(), sessionOf(tool), modelQueue)
	}
	if s.sideEnd.known {
		t.sideChoices.toldEnd(t.now(), sessionOf(tool), ofAnyGroup(modelQueue.Topic, modelQueue.Queue), int64(s.sideEnd.offset))
	}
	t.fences.set(modelQueue, unpackFence(s.fence))
	if s.openStart.known {
		t.openStarts[keyOf(modelQueue)] = &openStart{Log: logEnd, Offsets: []int64{int64(s.openStart.offset)}, ofMember: s.openOfMember}
	}
	if s.begunDirectly {
		t.usesOf(keyOf(modelQueue)).begun[0] = []begunReader{{modelReader(0, wide, presentVersion), sessionOf(0)}}
	}
	return b
}

// subscription is nil until a filter is named, or a start is fixed.
func (t *modelTables) subscription() *metadata.Subscription {
	q := metadata.QueueState{Start: int64(max(t.start, 0)), HasStart: t.start != none}
	sub := &metadata.Subscription{End: logEnd}
	for i, f := range modelFilters {
		if t.named[i] {
			sub.Filters = append(sub.Filters, f)
		}
		if t.marks[i] != none {
			q.Marks = append(q.Marks, metadata.Mark{Filter: f.Digest, Offset: int64(t.marks[i])})
		}
		for member := range int8(maxMembers) {
			if version := t.readers[member][i]; version != noReader {
				q.Readers = append(q.Readers, modelReader(member, int8(i), version))
			}
		}
	}
	if sub.Filters == nil && !q.HasStart {
		return nil
	}
	if q.HasStart || t.stored != none {
		sub.Started = logEnd
	}
	sub.Queues = []metadata.QueueState{q}
	return sub
}

// state is the inverse of loadBroker.
func (b *modelBroker) state() brokerState {
	t, key := b.tracker, keyOf(modelQueue)
	s := brokerState{modelTables: b.tables(), end: int8(b.end), elsewhere: b.elsewhere}
	if open := t.openStarts[key]; open != nil {
		s.openStart, s.openOfMember = small(open.Offsets[0], true), open.ofMember
	}
	queue := commitlog.QueueKey{Topic: modelQueue.Topic}
	if oldEnd, on := t.tail.ends[queue]; on {
		start, known := t.tail.starts[modelQueue]
		s.doubt = modelDoubt{on: true, ownLog: t.tail.ownLog, oldEnd: int8(oldEnd), served: int8(t.tail.served[modelQueue]), start: small(start, known)}
	}
	for _, c := range t.sideChoices.get(t.now(), ofAnyGroup(modelQueue.Topic, modelQueue.Queue)) {
		if c.asker == sessionOf(tool) {
			s.sideChoice, s.sideEnd = true, small(c.end.offset, c.end.known)
		}
	}
	s.fence = packFence(t.fences[modelQueue])
	promotedAt, awaits := t.promoted.ends[queue]
	s.promotedAt = small(promotedAt, awaits)
	for c := range int8(connections) {
		r := t.records.get(sessionOf(c), modelQueue)
		s.doubt.trusted[c] = r.trusted
		s.steady[c] = t.isSteady(sessionOf(c), modelQueue)
		s.lowestPull[c] = small(r.lowestPull.offset, r.lowestPull.known)
		s.toldNoneAt[c] = small(r.toldNoneAt.offset, r.toldNoneAt.known)
		asked := t.records.get(sessionOf(c), ofAnyGroup(modelQueue.Topic, modelQueue.Queue))
		s.choices[c], s.nextEnds[c] = asked.choice, small(asked.nextEnd.offset, asked.nextEnd.known)
		if s.choices[c] == askedForEnd { // It differs only for a broadcaster.
			s.choices[c] = noChoice
		}
	}
	if uses := t.filterUses[key]; uses != nil {
		s.begunDirectly = slices.ContainsFunc(uses.begun[0], func(r begunReader) bool {
			return r.on == sessionOf(0) && r.reader.Filter == modelFilters[wide].Digest
		})
	}
	return s
}

func (b *modelBroker) tables() modelTables {
	t, q := emptyTables, b.subscription.Queue(0)
	t.stored = int8(b.stored)
	if t.stored == none {
		t.start = int8(b.StartOf(keyOf(modelQueue), 0))
	}
	for i, f := range modelFilters {
		t.named[i] = b.subscription.Find(f.Digest) >= 0
		if offset, marked := q.Mark(f.Digest); marked {
			t.marks[i] = int8(offset)
		}
	}
	for _, r := range q.Readers {
		t.readers[r.Client-1][filterIndex(r.Filter)] = readerState(r.Version)
	}
	return t
}
