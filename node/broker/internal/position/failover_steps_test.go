package position

import (
	"fmt"
	"hash/maphash"
	"slices"
	"strings"

	"lockstep/internal/search"
	"lockstep/node/wire"
)

// failover says how a master comes to lead.
type failover string

const (
	cleanElection failover = "a clean election"
	promotion     failover = "a promotion" // or an unclean election: the successor doubts
	snapshot      failover = "a snapshot"  // a master resumes its own log after a start, and doubts
)

// positionScope says which steps may happen. Pulls, commits, rebalances and reconnects have no bound.
type positionScope struct {
	sends, members, failovers, resets int8
	kinds                             []failover
	replacedServes                    bool // members may reach the former master
	leaseEnded                        bool // and it knows that its lease has ended
	toolSeeks                         bool
	postsSubscription                 bool
	cpp                               bool // the members have the habit KeepsOffsetAfterMove
	listenersFail                     bool // and CommitsAfterFailedSendBack. A stored send-back counts as consumed.
	notesFirstPulls                   bool // otherwise the tracker has no room for them, so Q4 and Q6 get no help from Q9

	// Each of these allows a known limit.
	late            bool // the doubt may end before a member has returned
	lateHeartbeat   bool // a member may pull with progress 0 before its heartbeat has come on that connection
	slowHandlers    bool // a C++ member's handlers may outlast the hold of its pull
	changesInReplay bool // with listenersFail, the master may change while a member repeats messages after a move
	endAtReplaced   bool // a member may start at the end of the former master's queue
	secondStart     bool // after a snapshot, a member may hear that the group has no offset before another returns
	othersFetch     bool // after a snapshot, a skip counts even if another connection has fetched the message
}

// nobody is the connection of a step that no member takes.
const nobody = -1

// positionStep is a line of a history. It is formatted only after a violation.
type positionStep struct {
	member     int8
	text       string // with up to two numbers
	numbers    [2]int8
	kind       failover
	atReplaced bool
}

func (s positionStep) String() string {
	text := s.text
	for _, n := range s.numbers {
		text = strings.Replace(text, "#", fmt.Sprint(n), 1)
	}
	if s.member != nobody {
		text = []string{"A ", "B ", "a tool "}[s.member] + text
	}
	if s.atReplaced {
		text += ", at the replaced master"
	}
	return string(s.kind) + text
}

// stepper emits the successors of one state. A step changes next, and ends with emit.
type stepper struct {
	*positionScope
	from *positionWorld
	next positionWorld
	out  search.Emit[positionWorld, positionStep]
}

func (sc *positionScope) search() search.Result {
	const maxStates = 50_000_000
	seed := maphash.MakeSeed()
	clear(outcomes)
	first := modelMaster{brokerState: brokerState{modelTables: emptyTables}, at: conditions{noRoom: !sc.notesFirstPulls}, runs: true}
	start := positionWorld{master: first, resetTo: none}
	return search.Model[positionWorld, positionStep]{
		Starts:      slices.Values([]positionWorld{start}),
		Describe:    positionStep.String,
		Fingerprint: func(w *positionWorld) search.Fingerprint { return search.Fingerprint(maphash.Comparable(seed, *w)) },
		Next: func(from *positionWorld, out search.Emit[positionWorld, positionStep]) {
			s := stepper{positionScope: sc, from: from, next: *from, out: out}
			s.brokerSteps()
			for i := range sc.members {
				s.memberSteps(i)
			}
		},
	}.Run(maxStates)
}

// emit checks the property: the group's offset at the master is not beyond a message that nobody has consumed.
// The members may leave at any time, and their successors begin at that offset.
func (s *stepper) emit(step positionStep) {
	b := &s.next.master
	s.forgetSpare()
	skipped := b.queue.before(max(b.stored, 0)) &^ s.next.done
	var fetchedByOthers messages
	for connection, fetched := range b.handedOut {
		if int8(connection) != step.member && !s.othersFetch {
			fetchedByOthers |= fetched
		}
	}
	switch {
	case skipped&^fetchedByOthers != 0:
		s.out(&s.next, step, search.Violation(fmt.Sprintf("the group's offset %d skips a message", b.stored)))
	case skipped == 0 && s.next != *s.from:
		s.out(&s.next, step, "")
	}
	s.next = *s.from
}

// forgetSpare clears what can no longer matter, so that there are fewer states.
func (s *stepper) forgetSpare() {
	w, b := &s.next, &s.next.master
	w.replaced.everStored = [maxSends + 1]bool{}
	if w.failovers == s.failovers {
		b.everStored = [maxSends + 1]bool{}
	}
	w.done &= b.queue.before(b.end)
	for i := range b.handedOut {
		b.handedOut[i] &^= w.done
	}
}

func (s *stepper) brokerSteps() {
	w, b := &s.next, &s.next.master
	if w.sends < s.sends {
		b.queue[b.end] = 1 << w.sends
		b.end++
		w.sends++
		s.emit(positionStep{member: nobody, text: "a send gets offset #", numbers: [2]int8{b.end - 1}})
	}
	for offset := range b.end + 1 {
		s.reset(offset)
		if s.toolSeeks && b.doubt.on {
			b.pull(pullOf(tool, &wire.PullRequest{QueueOffset: int64(offset), SysFlag: wire.PullSubscription}, false))
			s.emit(positionStep{member: tool, text: "pulls at #", numbers: [2]int8{offset}})
		}
	}
	if !s.late && w.awaitsMember() {
		return
	}
	b.doubt = modelDoubt{}
	s.emit(positionStep{member: nobody, text: "the doubt ends"})
	if w.failovers == s.failovers || s.listenersFail && !s.changesInReplay && w.repeatsAfterMove() {
		return
	}
	for _, kind := range s.kinds {
		for end := range b.end + 1 {
			for stored := none; stored <= end; stored++ {
				s.failOver(kind, end, stored)
			}
		}
	}
}

// reset leaves out the protection of M11: members may hear of it late or never.
// So it excuses the messages before its target, and does not demand a repeat of the others.
func (s *stepper) reset(target int8) {
	w := &s.next
	if w.resets == s.resets {
		return
	}
	w.resets++
	w.resetTo = target
	w.master.store(target)
	w.done |= w.master.queue.before(target)
	s.emit(positionStep{member: nobody, text: "the group is reset to #", numbers: [2]int8{target}})
}

func (s *stepper) failOver(kind failover, end, stored int8) {
	w, old := &s.next, s.from.master
	if (kind == cleanElection && end < old.end) || (stored != none && !old.everStored[stored]) {
		return
	}
	w.failovers++
	w.resetTo = none
	w.master = old.successor(end, stored)
	// No start is fixed in this model, so the master need not await clients.
	p := Promotion{MayLackTail: kind == promotion || kind == snapshot, OwnLog: kind == snapshot, FirstMaster: true}
	w.master.call(request{kind: promotionNotice, promotion: p})
	if s.replacedServes {
		w.replaced = old
		w.replaced.replaced, w.replaced.at.leaseEnded = true, s.leaseEnded
	}
	for i, m := range w.members {
		w.members[i].awaited = m.phase != idle && kind != cleanElection
		w.members[i].loseConnection()
	}
	s.emit(positionStep{member: nobody, kind: kind, text: " leaves the end # and the group's offset #", numbers: [2]int8{end, stored}})
}

func (s *stepper) memberSteps(i int8) {
	w, m := &s.next, &s.next.members[i]
	s.requests(i, false)
	if w.replaced.runs {
		s.requests(i, true)
	}
	w.master.disconnect(i)
	m.loseConnection()
	s.emit(positionStep{member: i, text: "reconnects"})
	if m.phase == idle {
		return
	}
	w.done |= m.consume()
	s.emit(positionStep{member: i, text: "consumes up to #", numbers: [2]int8{m.progress}})
	s.failMessage(i)
	if m.phase == pulling && w.resetTo != none {
		m.move(w.resetTo)
		s.emit(positionStep{member: i, text: "hears of the reset"})
	}
	if m.phase == movedOff {
		m.phase = leaving
		m.progress = m.position
		s.emit(positionStep{member: i, text: "follows its move to #", numbers: [2]int8{m.position}})
	}
	*m = modelMember{}
	s.emit(positionStep{member: i, text: "drops the queue"})
}

// failMessage lets a listener fail the first fetched message, and leaves that without a copy.
func (s *stepper) failMessage(i int8) {
	m, b := &s.next.members[i], &s.next.master
	offset := int8(slices.IndexFunc(m.fetched[:], func(message messages) bool { return message != 0 }))
	if !s.listenersFail || offset < 0 {
		return
	}
	if m.cutOff&m.fetched[offset] != 0 {
		m.consume()
		s.emit(positionStep{member: i, text: "fails message #, whose send-back finds no server", numbers: [2]int8{offset}})
	}
	m.consume()
	b.call(request{kind: refusedSendBack, offset: offset})
	s.emit(positionStep{member: i, text: "fails message #, whose send-back is refused", numbers: [2]int8{offset}})
}

// requests are the steps of a member at one master.
func (s *stepper) requests(i int8, atReplaced bool) {
	m, b := &s.next.members[i], &s.next.master
	if atReplaced {
		b = &s.next.replaced
	}
	emit := func(text string) {
		was := s.from.members[i]
		numbers := [2]int8{was.position, was.progress}
		if was.phase == idle {
			numbers = [2]int8{m.position, m.progress}
		}
		s.emit(positionStep{member: i, text: text, numbers: numbers, atReplaced: atReplaced})
	}
	if m.phase == idle {
		s.takeQueue(i, b, emit)
		return
	}
	if m.progress != none && m.cpp {
		b.updateOffset(i, &wire.Head{Language: wire.LanguageCPP}, m)
		emit("is at #, and commits # as the C++ client does")
	}
	if m.progress != none && !m.cpp {
		b.updateOffset(i, &wire.Head{Flag: wire.FlagOneway}, m)
		emit("is at #, and commits #")
		b.updateOffset(i, &wire.Head{Language: wire.LanguageGo, Version: wire.VersionGoClient}, m)
		emit("is at #, and commits # as the Go client does")
	}
	if m.phase != pulling {
		return
	}
	var flags int32
	if s.postsSubscription {
		flags = wire.PullSubscription
	}
	// The broker knows of a heartbeat only where the promise demands one.
	pushMember := s.postsSubscription && m.progress == 0 && !s.lateHeartbeat
	pull := func(flags int32) {
		r := pullOf(i, m.request(flags), pushMember)
		r.habits = m.habits()
		r.unanswered = m.fetched != byOffset{} && !s.slowHandlers
		m.take(b.pull(r))
	}
	pull(flags)
	emit("pulls at # with progress #")
	pull(flags | wire.PullCommitOffset)
	emit("pulls at #, and commits #")
}

// takeQueue begins at the group's offset. Without one, the broker says 0, or the member chooses an end of the queue.
func (s *stepper) takeQueue(i int8, b *modelMaster, emit func(text string)) {
	const text = "takes the queue at # with progress #"
	w := &s.next
	habits := Habits{KeepsOffset: s.cpp, CommitsFailures: s.listenersFail}
	begin := func(position, progress int8) {
		b.queryOffset(i, habits)
		w.members[i] = modelMember{phase: pulling, position: position, progress: progress, cpp: s.cpp, commitsFailures: s.listenersFail}
		if s.cpp { // It may have had the queue before.
			w.members[i].highest = position + 1
		}
		emit(text)
	}
	if b.stored != none {
		offset := b.queryOffset(i, habits)
		begin(offset, offset)
		return
	}
	if b.doubt.ownLog && w.awaitsMember() && !s.secondStart {
		return
	}
	begin(0, 0)
	begin(0, none)
	if b == &w.master {
		w.done |= b.queue.before(b.end)
	}
	if b == &w.master || s.endAtReplaced {
		begin(b.end, none)
	}
}
