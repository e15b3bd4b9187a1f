package position

import (
	"hash/maphash"
	"slices"

	"lockstep/internal/search"
)

// subscribedScope says which steps may happen. Only sends and failovers have a bound.
type subscribedScope struct {
	sends           int8
	oneFilter       bool
	overlap         bool // two members may hold the queue
	failsOver       bool
	readsAtSlave    bool // a member may pull at a slave, which has the replicated changes
	losesLease      bool
	failedQuery     bool // a member may begin at the end after a failed query
	sideChannel     bool // queries and commits may come on a connection without a heartbeat
	resubscribes    bool // the first member may change its filter while it holds the queue
	forwards        bool // the first member may pull and commit through a former master
	late            bool // the group may begin during an outage
	unreachable     bool // the group may begin at another broker group while this one runs
	replacedSoon    bool // the master may then be replaced before it has heard of the group
	goClient        bool // the first member is the Go client, which may forget its progress
	polls           bool // the members are pull consumers
	reconnectsEarly bool // it may lose its connection between an answer without an offset and its first pull
	ordered         bool // all messages have one key, and count as done only in their order
}

type subscribedStepper struct {
	*subscribedScope
	from *subscribedWorld
	next subscribedWorld
	out  search.Emit[subscribedWorld, positionStep]
}

func (sc *subscribedScope) search() search.Result {
	const maxStates = 50_000_000
	seed := maphash.MakeSeed()
	clear(outcomes)
	broker, absent := brokerState{modelTables: emptyTables}, subscriber{filter: none, polls: sc.polls}
	start := subscribedWorld{master: broker, slave: broker, members: [maxMembers]subscriber{absent, absent}}
	start.members[0].goClient = sc.goClient
	return search.Model[subscribedWorld, positionStep]{
		Starts:      slices.Values([]subscribedWorld{start}),
		Describe:    positionStep.String,
		Fingerprint: func(w *subscribedWorld) search.Fingerprint { return search.Fingerprint(maphash.Comparable(seed, *w)) },
		Check:       (*subscribedWorld).checkNextMember,
		Next: func(from *subscribedWorld, out search.Emit[subscribedWorld, positionStep]) {
			s := subscribedStepper{subscribedScope: sc, from: from, next: *from, out: out}
			s.brokerSteps()
			for i := range int8(maxMembers) {
				s.memberSteps(i)
			}
		},
	}.Run(maxStates)
}

// replicates reports that it matters what a replica has.
func (sc *subscribedScope) replicates(w *subscribedWorld) bool {
	return sc.readsAtSlave || sc.failsOver && !w.failedOver
}

func (s *subscribedStepper) emit(member int8, text string, numbers ...int8) {
	step := positionStep{member: member, text: text}
	copy(step.numbers[:], numbers)
	if !s.replicates(&s.next) { // so that there are fewer states
		s.next.slave = brokerState{}
	}
	if !s.readsAtSlave {
		s.next.slave.end = 0
	}
	s.next.master.begunDirectly = s.next.master.begunDirectly && s.forwards
	s.forgetProofs()
	s.forgetIdlePulls()
	if s.next != *s.from {
		s.out(&s.next, step, "")
	}
	s.next = *s.from
}

// forgetProofs clears the proofs that cannot matter, so that there are fewer states. The narrow filter needs none.
func (s *subscribedStepper) forgetProofs() {
	w := &s.next
	for i := range int8(maxMembers) {
		m := &w.members[i]
		w.master.readers[i][narrow], w.slave.readers[i][narrow] = noReader, noReader
		m.sole = m.sole && m.filter == wide
		if !s.mayResubscribe(i) {
			w.master.readers[i][wide], w.slave.readers[i][wide] = noReader, noReader
			m.sole = true
		}
	}
}

// forgetIdlePulls clears the lowest pulls that cannot matter, so that there are fewer states. One counts only against a pull
// without a progress. A member that has a progress, or no queue, makes the next such pull after a failed query, unless it is
// the Go client. It then pulls on the connection on which it has asked for the end, so only that one's pull is kept.
func (s *subscribedStepper) forgetIdlePulls() {
	w := &s.next
	w.master.forgetChoice(tool)
	if !s.polls { // Only a pull consumer takes it over.
		w.master.sideChoice, w.master.sideEnd = false, smallOffset{}
	}
	for i := range w.members {
		m := &w.members[i]
		if !m.holds {
			w.master.forgetChoice(int8(i))
		}
		if lacksProgress := m.holds && m.progress == none; lacksProgress || m.goClient {
			continue
		}
		if !s.failedQuery {
			w.master.lowestPull[i] = smallOffset{}
		}
		w.slave.lowestPull[i] = smallOffset{}
		if i == 0 {
			w.master.lowestPull[formerMaster] = smallOffset{}
		}
	}
}

func (sc *subscribedScope) mayResubscribe(member int8) bool { return sc.resubscribes && member == 0 }

func (s *subscribedStepper) brokerSteps() {
	w := &s.next
	for tag := messages(0); tag <= 1 && w.master.end < s.sends; tag++ {
		w.tagB |= tag << w.master.end
		if w.begunElsewhere || w.master.named[wide] || w.master.named[narrow] && tag == 0 {
			w.owed |= 1 << w.master.end
		}
		w.master.end++
		s.emit(nobody, []string{"a message with tag A gets offset #", "a message with tag B gets offset #"}[tag], w.master.end-1)
	}
	if s.late && !w.begunElsewhere && w.master.named == [2]bool{} {
		w.begunElsewhere = true
		w.master.serve(request{kind: promotionNotice})
		s.emit(nobody, "the group begins elsewhere, and a master is promoted at offset #", w.master.end)
	}
	if s.unreachable && !w.begunElsewhere && w.master.named == [2]bool{} {
		w.begunElsewhere, w.master.elsewhere = true, small(int64(w.master.end), true)
		s.emit(nobody, "the group begins elsewhere at offset #", w.master.end)
	}
	if w.master.openStart.known {
		w.master.serve(request{kind: peersAnswer})
		s.emit(nobody, "the other master answers")
	}
	if w.held.waits {
		w.release(false)
		s.emit(nobody, "the held commit arrives")
	}
	if w.held.waits && w.held.named.filter != w.members[0].filter {
		w.release(true)
		s.emit(nobody, "the held commit arrives, and the master knows its member's later filter")
	}
	if s.replicates(w) {
		w.replicate()
		s.emit(nobody, "the master's changes are replicated")
	}
	awaitsGroup := s.late && w.begunElsewhere && w.master.named == [2]bool{}
	if !s.failsOver || w.failedOver || awaitsGroup && !s.replacedSoon {
		return
	}
	w.master = brokerState{modelTables: w.slave.modelTables, end: w.master.end, elsewhere: w.master.elsewhere}
	w.failedOver = true
	for i := range int8(maxMembers) {
		w.reconnect(i)
	}
	s.emit(nobody, "a successor has only the replicated changes")
}

func (s *subscribedStepper) memberSteps(i int8) {
	w, m := &s.next, &s.next.members[i]
	for _, filter := range []int8{narrow, wide} {
		if (!m.holds || m.filter == none || s.mayResubscribe(i)) && (filter == wide || !s.oneFilter) {
			s.heartbeat(i, filter)
		}
	}
	if m.filter == none {
		if m.goClient && !m.holds {
			s.askBeforeHeartbeat(i)
		}
		return
	}
	if !m.toldNone || s.reconnectsEarly {
		w.reconnect(i)
		s.emit(i, "reconnects")
	}
	if s.readsAtSlave {
		w.slave.disconnect(i)
		s.emit(i, "reconnects to the slave")
	}
	if !m.holds {
		s.takeQueue(i)
		return
	}
	s.pulls(i)
	progress := m.progress
	if m.fetched != 0 {
		w.consume(m, s.ordered)
		s.emit(i, "consumes up to #", m.progress)
	}
	if progress != none {
		w.commit(i, w.consumer(i), progress)
		s.emit(i, "commits #", progress)
	}
	if progress != none && s.sideChannel {
		w.commit(tool, modelConsumer{}, progress)
		s.emit(i, "commits # on another connection", progress)
	}
	if m.goClient {
		m.progress = none
		s.emit(i, "forgets its progress")
	}
	*m = subscriber{filter: m.filter, sole: m.sole, goClient: m.goClient, polls: m.polls}
	s.emit(i, "drops the queue") // No broker hears of that.
}

func (s *subscribedStepper) pulls(i int8) {
	w, m := &s.next, &s.next.members[i]
	position, progress := m.position, m.progress
	w.pull(i, &w.master, i, conditions{ordered: s.ordered})
	s.emit(i, "pulls at # with progress #", position, progress)
	if s.losesLease {
		w.pull(i, &w.master, i, conditions{ordered: s.ordered, leaseEnded: true})
		s.emit(i, "pulls at # with progress #, while the master has no lease", position, progress)
	}
	if s.forwards && i == 0 && !w.held.waits { // A connection keeps its order.
		w.pull(i, &w.master, formerMaster, conditions{ordered: s.ordered})
		s.emit(i, "pulls at # with progress #, through a former master", position, progress)
		if progress != none {
			w.held = heldCommit{waits: true, offset: progress, named: w.consumer(i)}
			s.emit(i, "commits # through a former master, which holds it", progress)
		}
	}
	if s.readsAtSlave {
		w.pull(i, &w.slave, i, conditions{slave: true})
		s.emit(i, "pulls at # with progress #, at a slave", position, progress)
		w.pull(i, &brokerState{modelTables: emptyTables}, i, conditions{slave: true, notCurrent: true})
		s.emit(i, "pulls at # with progress #, at an empty slave", position, progress)
	}
}

// askBeforeHeartbeat lets the Go client hear that there is no offset.
func (s *subscribedStepper) askBeforeHeartbeat(i int8) {
	w, m := &s.next, &s.next.members[i]
	if position, progress := w.master.query(i, modelConsumer{}); progress == none {
		m.holds, m.toldNone = true, true
		m.position, m.progress = position, none
		s.emit(i, "is told no offset, and takes the queue at #", position)
	}
	s.next = *s.from
}

// heartbeat names a filter. One that changes the tables is answered when they are replicated.
func (s *subscribedStepper) heartbeat(i, filter int8) {
	w, t := &s.next, &s.next.master
	m := &w.members[i]
	kind := laterHeartbeat
	if m.filter == none {
		kind = firstHeartbeat
	}
	if m.filter != filter { // Its version rises.
		m.filter, m.sole = filter, false
		if i == 0 && w.held.waits && t.readers[i][w.held.named.filter] == presentVersion {
			w.held.named.version = earlierVersion
		}
		for _, readers := range []*[2]readerState{&t.readers[i], &w.slave.readers[i]} {
			*readers = [2]readerState{min(readers[0], earlierVersion), min(readers[1], earlierVersion)}
		}
	}
	a := t.serve(request{kind: kind, connection: i, sender: w.consumer(i)})
	t.promotedAt = smallOffset{} // It matters no more, now that the start is fixed.
	if a.unstored {
		w.replicate()
	}
	m.sole = m.sole || a.sole
	s.emit(i, []string{"subscribes A", "subscribes A and B"}[filter])
}

func (s *subscribedStepper) takeQueue(i int8) {
	w, m := &s.next, &s.next.members[i]
	if w.members[1-i].holds && !s.overlap {
		return
	}
	begin := func(position, progress int8) {
		m.holds, m.position, m.progress = true, position, progress
		m.toldNone = m.polls && progress == none
		s.emit(i, "takes the queue at # with progress #", position, progress)
	}
	begin(w.master.query(i, w.consumer(i)))
	if s.sideChannel {
		begin(w.master.query(tool, modelConsumer{polls: m.polls}))
	}
	if s.failedQuery && !m.goClient { // That client leaves the queue to its next rebalance.
		w.master.serve(request{kind: endRequest, connection: i})
		m.holds, m.position, m.progress = true, w.master.end, none
		s.emit(i, "fails to query its offset, and takes the queue at its end, #", m.position)
	}
}
