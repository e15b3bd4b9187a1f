package judge

import (
	"slices"

	"lockstep/checker"
	"lockstep/node/wire"
)

// answerID tells one answer to a send or pull from every other.
type answerID struct {
	send *wire.SendMessageResponse
	pull *wire.PullResponse
}

// heard notes an answer that a broker got from another one.
func (j *Judge) heard(to string, f *wire.Frame) {
	if id := (answerID{f.SendOK, f.PullOK}); id != (answerID{}) && f.Head.Code == wire.CodeSuccess && j.brokers[to] != nil {
		j.brokers[to].heard = append(j.brokers[to].heard, id)
	}
}

// forwards reports whether f is such an answer. It was judged when it left the master.
func (b *brokerSeen) forwards(f *wire.Frame) bool {
	before := len(b.heard)
	b.heard = slices.DeleteFunc(b.heard, func(id answerID) bool { return id == answerID{f.SendOK, f.PullOK} })
	return len(b.heard) < before
}

// Marks of what proxies and former masters did.
const (
	Forwarded = "answer forwarded"
	Resent    = "send resent by a proxy"
)

// ExplainResends allows one more copy for each resend that a proxy reported. A send that
// was refused gets none: it must not be in the log at all.
func (j *Judge) ExplainResends(ops []checker.Op) {
	for i := range ops {
		if op := &ops[i]; op.Kind == checker.Send && op.Status != checker.Refused {
			op.UnknownTries += j.Resent[op.Key]
		}
	}
}
