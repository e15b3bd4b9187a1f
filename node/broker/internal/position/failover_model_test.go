package position

import (
	"slices"

	"lockstep/node/broker/internal/metadata"
	"lockstep/node/wire"
)

// This file models one queue, its masters and one consumer group. Heartbeats, and so starts and filters, are left out.
// A request and its answer are one step, and an answer has at most one message. Nobody reads at a slave.

const maxSends = 4

// messages has one bit for each send.
type messages uint8

// byOffset holds one message or none at each queue offset.
type byOffset [maxSends]messages

func (b byOffset) before(offset int8) (all messages) {
	for _, m := range b[:offset] {
		all |= m
	}
	return all
}

type modelMaster struct {
	brokerState
	at         conditions
	runs       bool
	replaced   bool // nobody confirms it
	queue      byOffset
	everStored [maxSends + 1]bool // a successor may know only an earlier commit
	handedOut  [tool + 1]messages // under a doubt with ownLog, for the known limit of snapshots
}

type memberPhase uint8

const (
	idle     memberPhase = iota
	pulling              // it owns the queue
	movedOff             // it has got code 21, and its timer still commits the old progress
	leaving              // it has taken the target as its progress
)

// modelMember is a stock push consumer.
type modelMember struct {
	phase              memberPhase
	position, progress int8
	fetched            byOffset // and not consumed
	awaited            bool     // it held the queue at a loss, and no master has served it since
	cpp                bool     // it has the habit KeepsOffsetAfterMove
	commitsFailures    bool     // it has the habit CommitsAfterFailedSendBack
	cutOff             messages // fetched on a connection that has ended, so their send-backs may find no server
	highest            int8     // which it commits whenever it has consumed all that it has fetched
}

type positionWorld struct {
	master, replaced modelMaster
	members          [maxMembers]modelMember
	done             messages // consumed, or passed on purpose by a reset or by a start at the end
	resetTo          int8     // or none
	sends            int8
	failovers        int8
	resets           int8
}

func (w *positionWorld) awaitsMember() bool {
	return slices.ContainsFunc(w.members[:], func(m modelMember) bool { return m.awaited })
}

// repeatsAfterMove reports a C++ member that has yet to fetch all its messages again.
func (w *positionWorld) repeatsAfterMove() bool {
	return w.master.fence != [5]int8{} && slices.ContainsFunc(w.members[:], func(m modelMember) bool { return m.position < m.highest })
}

func (b *modelMaster) call(r request) answer {
	r.at = b.at
	a := b.serve(r)
	if b.stored != none {
		b.everStored[b.stored] = true
	}
	return a
}

// store sets the group's offset, as a reset does.
func (b *modelMaster) store(offset int8) {
	b.stored = offset
	if offset != none {
		b.everStored[offset] = true
	}
}

func (b *modelMaster) updateOffset(connection int8, head *wire.Head, m *modelMember) {
	r := request{kind: toolCommit, connection: connection, offset: m.progress, habits: m.habits()}
	if metadata.FromStockConsumer(head) {
		r.kind = commitRequest
	}
	b.call(r)
}

// queryOffset returns none if the consumer is told that there is no offset.
func (b *modelMaster) queryOffset(connection int8, h Habits) int8 {
	if a := b.call(request{kind: queryRequest, connection: connection, habits: h}); a.action == Move {
		return a.target
	}
	b.forgetChoice(connection) // This search fixes no start.
	return none
}

type modelAnswer struct {
	moved, stalled, refused bool
	next                    int8
	message                 messages
}

func (b *modelMaster) pull(r request) modelAnswer {
	offset, connection := r.offset, r.connection
	switch a := b.call(r); {
	case a.action == Refuse:
		return modelAnswer{refused: true}
	case a.action == Stall, a.action == MoveIfConfirmed && b.replaced:
		return modelAnswer{stalled: true, next: offset}
	case a.action != Pass:
		return modelAnswer{moved: true, next: a.target}
	case offset == b.end:
		return modelAnswer{next: offset}
	}
	if b.doubt.ownLog {
		b.handedOut[connection] |= b.queue[offset]
	}
	return modelAnswer{next: offset + 1, message: b.queue[offset]}
}

// successor has the queue up to end, and one of the group's earlier offsets.
func (b *modelMaster) successor(end, stored int8) modelMaster {
	next := modelMaster{brokerState: brokerState{modelTables: emptyTables, end: end}, at: b.at, runs: true}
	copy(next.queue[:end], b.queue[:])
	next.store(stored)
	return next
}

func (m *modelMember) habits() Habits {
	return Habits{KeepsOffset: m.cpp, CommitsFailures: m.commitsFailures}
}

// loseConnection matters only to a member that cannot tell a lost send-back from a stored one.
func (m *modelMember) loseConnection() {
	if m.commitsFailures {
		m.cutOff = m.fetched.before(maxSends)
	}
}

func (m *modelMember) request(flags int32) *wire.PullRequest {
	h := &wire.PullRequest{QueueOffset: int64(m.position), CommitOffset: int64(m.progress), SysFlag: flags, SubVersion: 1}
	if m.progress <= 0 {
		h.SysFlag &^= wire.PullCommitOffset
	}
	return h
}

func (m *modelMember) take(a modelAnswer) {
	if a.refused {
		return
	}
	if a.moved {
		m.move(a.next)
		return
	}
	if a.message != 0 {
		m.fetched[m.position] = a.message
		m.cutOff &^= a.message
		if m.cpp {
			m.highest = max(m.highest, a.next)
		}
	}
	m.position = a.next
	m.awaited = m.awaited && a.stalled
	if m.fetched == (byOffset{}) {
		m.progress = m.position
	}
}

func (m *modelMember) move(target int8) {
	m.position = target
	if !m.cpp {
		m.phase = movedOff
		m.fetched = byOffset{}
	}
}

// consume takes the first of the fetched messages. Only those of the C++ client can have gaps.
func (m *modelMember) consume() messages {
	for offset, message := range m.fetched {
		if message != 0 {
			m.fetched[offset] = 0
			m.cutOff &^= message
			m.progress = int8(offset) + 1
			if m.cpp {
				m.progress = m.cppProgress()
			}
			return message
		}
	}
	return 0
}

func (m *modelMember) cppProgress() int8 {
	if first := slices.IndexFunc(m.fetched[:], func(message messages) bool { return message != 0 }); first >= 0 {
		return int8(first)
	}
	return m.highest
}
