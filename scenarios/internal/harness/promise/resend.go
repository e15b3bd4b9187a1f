package promise

import (
	"slices"
	"strings"

	"lockstep/node"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness/setup"
	"lockstep/sim"
)

var _ = observe(func(w *Watch) sim.Observer {
	return &resends{w: w, asked: map[relayedTry]string{}, unanswered: map[[2]string]int{}}
})

// resends demands that a proxy marks a send as repeated while an earlier try has no answer (M12).
// A restarted master looks for the original only behind that mark.
type resends struct {
	sim.Deaf
	w          *Watch
	asked      map[relayedTry]string // the ids of the tries under way
	unanswered map[[2]string]int     // by proxy and id
}

type relayedTry struct {
	proxy string
	requestID
}

// OnSend checks a try as it leaves.
func (r *resends) OnSend(from string, s node.SessionID, f *wire.Frame) {
	sends := []int32{wire.ReqSendMessage, wire.ReqSendMessageV2, wire.ReqSendBatch, wire.ReqSendBack}
	if f.Link != wire.Remoting || f.Head.Response() || !setup.IsProxy(from) || !slices.Contains(sends, f.Head.Code) {
		return
	}
	id, repeated := f.Try()
	if id == "" {
		return
	}
	id = strings.Clone(id)
	if r.unanswered[[2]string{from, id}] > 0 && !repeated {
		r.w.fail("resend-unmarked", "%s resends %s without its mark, and an earlier try has no answer", from, id)
	}
	r.unanswered[[2]string{from, id}]++
	r.asked[relayedTry{from, requestID{s, f.Head.Opaque}}] = id
}

// OnDeliver notes the answer to a try.
func (r *resends) OnDeliver(to string, s node.SessionID, f *wire.Frame) {
	if f.Link != wire.Remoting || !f.Head.Response() || !setup.IsProxy(to) {
		return
	}
	try := relayedTry{to, requestID{s, f.Head.Opaque}}
	if id, open := r.asked[try]; open {
		delete(r.asked, try)
		r.unanswered[[2]string{to, id}]--
	}
}
