package relay

import (
	"slices"

	"lockstep/node"
	"lockstep/node/wire"
)

// Nothing answers a one-way send, so nothing would tell a relay that its broker or its link is behind. It therefore follows
// such sends with a mark, which is a hello that wants an answer. While too much lies before unanswered marks, or is held,
// it does not read its client. A broker slows a relay by withholding those answers.

// MarkOpaque is the number of every mark. Their answers come in order.
const MarkOpaque = -1

const (
	markEvery = 256 << 10 // bytes of one-way sends
	// oneWayWindow lets a connection carry 28 MB/s to a broker that is 70 ms away.
	oneWayWindow = 2 << 20
)

// oneWayFlow counts the bytes of a tunnel's one-way sends.
type oneWayFlow struct {
	waiting  int64   // held, or in flight as the connection's first send
	unmarked int64   // sent after the last mark
	marks    []int64 // what lies before each unanswered mark
	marked   int64   // their sum
	// movedAt is when a mark was last answered, or the first one sent.
	movedAt node.Time
	muted   bool
}

func (q *request) isOneWaySend() bool { return q.isSend() && q.frame.Head.Oneway() }

// sentOneWay notes a one-way send that has left.
func (t *tunnel) sentOneWay(bytes int64) {
	o := &t.oneWay
	if o.unmarked += bytes; o.unmarked < markEvery {
		return
	}
	if len(o.marks) == 0 {
		o.movedAt = t.relay.now
	}
	o.marks = append(o.marks, o.unmarked)
	t.countMarked(o.unmarked)
	o.unmarked = 0
	t.relay.out.Send(t.upstream, wire.NewRequest(wire.ReqRelayHello, MarkOpaque, nil, nil))
}

func (t *tunnel) markAnswered() {
	if o := &t.oneWay; len(o.marks) > 0 {
		t.countMarked(-o.marks[0])
		t.relay.acceptedBytes += o.marks[0]
		o.marks = o.marks[1:]
		o.movedAt = t.relay.now
	}
}

func (t *tunnel) forgetMarks() {
	t.countMarked(-t.oneWay.marked)
	t.oneWay.marks, t.oneWay.unmarked = nil, 0
}

func (t *tunnel) countMarked(bytes int64) {
	t.oneWay.marked += bytes
	t.relay.sendBytes += bytes
}

// OwesOneWay reports one-way sends that are held, or lie before an unanswered mark.
func (r *Relay) OwesOneWay() bool {
	return slices.ContainsFunc(r.tunnels, func(t *tunnel) bool { return t.oneWay.waiting+t.oneWay.marked > 0 })
}

// movesUntil is how long the connection counts as slow and not as dead, because one-way sends were getting through.
func (t *tunnel) movesUntil() node.Time {
	if t.oneWay.movedAt == 0 {
		return 0
	}
	return t.oneWay.movedAt.Add(t.relay.config.AnswerTimeout)
}

// settleMute stops or resumes the reading of the client. A stop is repeated, because a forwarder's send queue may have
// resumed the same connection.
func (t *tunnel) settleMute() {
	o := &t.oneWay
	behind := o.waiting+o.marked >= min(oneWayWindow, t.relay.config.ClientBytes/2) && !t.relay.draining
	if t.client != 0 && (behind || o.muted) {
		t.relay.out.Mutes = append(t.relay.out.Mutes, node.Mute{Session: t.client, On: behind})
	}
	o.muted = behind
}
