package steps

import (
	"encoding/binary"
	"fmt"
	"strings"
	"time"

	"lockstep/checker"
	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness"
	"lockstep/sim"
)

// Response is a broker's answer to a send or a pull, as it left the broker.
type Response struct {
	Node   string
	At     int64
	Took   time.Duration // since the request reached the broker
	Code   int32
	Remark string
	Pull   bool
	Proves string // what a SEND_OK claims

	Offset, Next int64        // queue offset that a pull asked for, and was told to continue at
	End, Confirm ha.LogOffset // end of the last message pulled, and the broker's confirm offset
}

type requestID struct {
	node    string
	session node.SessionID
	opaque  int32
}

type responseLog struct {
	sim.Deaf
	run  *harness.Run
	open map[requestID]Response
	done []Response
}

// RecordResponses starts the log that Responses returns.
func RecordResponses(r *harness.Run) {
	l := harness.State[responseLog](r)
	l.run, l.open = r, map[requestID]Response{}
	r.World.Observe(l)
}

// Responses lists the brokers' answers, oldest first.
func Responses(r *harness.Run) []Response { return harness.State[responseLog](r).done }

// OnDeliver notes a request.
func (l *responseLog) OnDeliver(to string, s node.SessionID, f *wire.Frame) {
	if f.Link != wire.Remoting || f.Head.Response() {
		return
	}
	id, x := requestID{to, s, f.Head.Opaque}, Response{Node: to, At: l.run.World.Now()}
	delete(l.open, id) // a restarted broker reuses session ids
	switch f.Head.Code {
	case wire.ReqSendMessageV2:
		l.open[id] = x
	case wire.ReqPull:
		if h, err := f.PullRequest(); err == nil {
			x.Pull, x.Offset, x.Next = true, h.QueueOffset, h.QueueOffset
			l.open[id] = x
		}
	}
}

// OnSend notes the answer to a request.
func (l *responseLog) OnSend(from string, s node.SessionID, f *wire.Frame) {
	id := requestID{from, s, f.Head.Opaque}
	x, ok := l.open[id]
	if !ok || f.Link != wire.Remoting || !f.Head.Response() {
		return
	}
	delete(l.open, id)
	now := l.run.World.Now()
	x.At, x.Took, x.Code, x.Remark = now, time.Duration(now-x.At), f.Head.Code, f.Head.Remark
	if b := l.run.BrokerAt(from); x.Pull && b != nil {
		x.End, x.Confirm = endOfRecords(f.Body), b.Status().Confirm
		switch x.Code {
		case wire.CodeSuccess, wire.CodePullNotFound, wire.CodePullRetryImmediately, wire.CodePullOffsetMoved:
			if h, err := f.PullResponse(); err == nil {
				x.Next = h.NextBeginOffset
			}
		}
	}
	if !x.Pull && x.Code == wire.CodeSuccess {
		if h, err := f.SendResponse(); err == nil {
			x.Proves = h.Durability
		}
	}
	l.done = append(l.done, x)
}

// endOfRecords is where the last record of a pull's body ends in the log. The ledger reports malformed bodies.
func endOfRecords(body []byte) (end ha.LogOffset) {
	for len(body) >= 4 {
		size := min(int(binary.BigEndian.Uint32(body)), len(body))
		rec, err := checker.ParseRecord(body[:size])
		if err != nil {
			break
		}
		end, body = rec.Log+ha.LogOffset(size), body[size:]
	}
	return end
}

// AllSends checks the answers to sends in an interval, measured from the start of a scripted fault. There must be some.
func AllSends(r *harness.Run, from, to time.Duration, ok func(x Response) bool) string {
	verdict := "no send was answered"
	for _, x := range Responses(r) {
		if at := time.Duration(x.At - r.Stamp(FaultBegan)); x.Pull || at < from || at > to {
			continue
		}
		if !ok(x) {
			return fmt.Sprintf("%s answered code %d %q at %s, after %v", x.Node, x.Code, x.Remark+x.Proves, harness.Instant(x.At), x.Took)
		}
		verdict = ""
	}
	return verdict
}

// BelowFloor reports whether a send was refused for lack of in-sync replicas.
func BelowFloor(x Response) bool {
	return x.Code == wire.CodeSystemError && strings.Contains(x.Remark, wire.RemarkNotEnoughReplicas)
}
