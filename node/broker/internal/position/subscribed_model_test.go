package position

import (
	"lockstep/internal/search"
	"lockstep/node/wire"
)

// This file models one old queue and a group that is new to it, whose members want the tag A, or A and B (Q7 to Q9).
// No message is lost, and an answer covers one message.

type subscriber struct {
	filter             int8 // none before its first heartbeat
	holds              bool
	position, progress int8
	fetched            messages // by offset
	sole               bool     // see SoleFilter
	goClient           bool
	polls              bool // it is a pull consumer, whose pulls carry no progress
	toldNone           bool // it has begun at the end, and has not pulled yet
}

type subscribedWorld struct {
	tagB           messages // by offset, as the next two
	owed, done     messages
	master, slave  brokerState // the slave has the replicated changes
	members        [maxMembers]subscriber
	failedOver     bool
	held           heldCommit
	begunElsewhere bool // the group has begun at another broker group, before this one got its master
}

// heldCommit is a commit of the first member that waits at a former master, which has named that member.
type heldCommit struct {
	waits  bool
	offset int8
	named  modelConsumer
}

func (w *subscribedWorld) selects(filter, offset int8) bool {
	return filter == wide || w.tagB&(1<<offset) == 0
}

// take follows an answer that covers so many messages.
func (s *subscriber) take(wanted bool, covered int8) {
	if wanted {
		s.fetched |= 1 << s.position
	}
	s.position += covered
	if s.fetched == 0 {
		s.progress = s.position
	}
}

// consume finishes the member's first fetched message.
func (w *subscribedWorld) consume(s *subscriber, ordered bool) {
	message := s.fetched & -s.fetched
	if open := w.owed &^ w.done; !ordered || open&(message-1) == 0 {
		w.done |= message & w.owed
	}
	s.fetched &^= message
	s.progress = s.position
	for offset := s.position - 1; offset >= 0; offset-- {
		if s.fetched&(1<<offset) != 0 {
			s.progress = offset
		}
	}
}

// consumer is a member as its last heartbeat has described it.
func (w *subscribedWorld) consumer(i int8) modelConsumer {
	return modelConsumer{member: i, filter: w.members[i].filter, version: presentVersion, sole: w.members[i].sole, polls: w.members[i].polls}
}

// query returns where a consumer begins. Without an offset, that is the end. If the query has to wait, the peers answer.
func (b *brokerState) query(connection int8, sender modelConsumer) (position, progress int8) {
	switch a := b.serve(request{kind: queryRequest, connection: connection, sender: sender}); a.action {
	case Move:
		return a.target, a.target
	case Await:
		b.serve(request{kind: peersAnswer})
		return b.query(connection, sender)
	}
	return b.serve(request{kind: endChosen, connection: connection}).target, none
}

func (w *subscribedWorld) commit(connection int8, sender modelConsumer, offset int8) {
	w.master.serve(request{kind: commitRequest, connection: connection, sender: sender, offset: offset})
}

// release lets the held commit arrive.
func (w *subscribedWorld) release(resubscribed bool) {
	w.held.named.resubscribed = resubscribed
	w.commit(formerMaster, w.held.named, w.held.offset)
	w.held = heldCommit{}
}

// pull lets a member pull at a broker, and follow the answer.
func (w *subscribedWorld) pull(i int8, b *brokerState, connection int8, at conditions) {
	s := &w.members[i]
	h := wire.PullRequest{QueueOffset: int64(s.position), CommitOffset: int64(s.progress)}
	if s.progress > 0 {
		h.SysFlag = wire.PullCommitOffset
	}
	if s.polls {
		h.SysFlag, h.CommitOffset = wire.PullSubscription, 0
	}
	r := pullOf(connection, &h, !s.polls)
	r.sender, r.goClient, r.at = w.consumer(i), s.goClient, at
	a := b.serve(r)
	if a.action == Refuse || a.action == Await {
		return
	}
	s.toldNone = false
	switch {
	case a.action == Move, a.action == Rewind:
		s.position, s.progress, s.fetched = a.target, a.target, 0
		return
	case a.action == Stall, s.position >= b.end:
		s.take(false, 0)
		return
	}
	wanted := w.selects(s.filter, s.position)
	for filter, had := range a.except {
		wanted = wanted && (!had || !w.selects(int8(filter), s.position))
	}
	if wanted && a.inOrder {
		r.kind = missedMessage
		b.serve(r)
		w.replicate() // The next pull waits for the record.
		return
	}
	s.take(wanted, 1)
}

func (w *subscribedWorld) replicate() {
	w.slave.modelTables = w.master.modelTables
	w.slave.end = w.master.end
}

func (w *subscribedWorld) reconnect(i int8) {
	w.master.disconnect(i)
	w.members[i].sole = false
}

// checkNextMember finds an owed message that no member would get any more, if all left and one with the widest filter came.
func (w *subscribedWorld) checkNextMember() search.Violation {
	open := w.owed &^ w.done
	if open == 0 {
		return ""
	}
	master, next := w.master, modelConsumer{filter: narrow, version: presentVersion}
	if master.named[wide] {
		next.filter = wide
	}
	if master.named == [2]bool{} {
		master.serve(request{kind: firstHeartbeat, connection: tool, sender: next})
	}
	if position, _ := master.query(tool, next); open&(1<<position-1) != 0 {
		return "the group's next member would skip a message"
	}
	return ""
}
