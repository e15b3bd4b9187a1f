package judge

import (
	"slices"
	"strings"

	"lockstep/node"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness/setup"
)

// answerID tells one answer to a send or pull from every other.
type answerID struct {
	send *wire.SendMessageResponse
	pull *wire.PullResponse
}

// heard notes a successful answer to a send or pull that a broker got from another broker.
func (j *Judge) heard(to string, f *wire.Frame) {
	if id := (answerID{f.SendOK, f.PullOK}); id != (answerID{}) && f.Head.Code == wire.CodeSuccess && j.brokers[to] != nil {
		j.brokers[to].heard = append(j.brokers[to].heard, id)
	}
}

// forwards reports whether f is an answer that the broker only passes on. It was judged when it left the master.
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

// relays holds the recalls of proxies and forwarding brokers whose outcome they do not know, by node.
type relays map[string][]relayedTry

type relayedTry struct {
	session node.SessionID
	opaque  int32
	key     string
}

// relay notes a recall that a server passes on. If an earlier try has no known outcome, this one counts as
// resent, because the earlier one may have taken effect.
func (j *Judge) relay(from string, s node.SessionID, f *wire.Frame) {
	if f.Head.Code != wire.ReqRecallMessage || (!setup.IsProxy(from) && !setup.IsBroker(from)) {
		return
	}
	key, _ := f.Head.Ext.Get("recallHandle")
	key = strings.Clone(key)
	tries := j.relays[from]
	if i := slices.IndexFunc(tries, func(t relayedTry) bool { return t.key == key }); i >= 0 {
		j.Resent[key]++
		tries = slices.Delete(tries, i, i+1)
	}
	j.relays[from] = append(tries, relayedTry{s, f.Head.Opaque, key})
}

// relayed forgets a try once it has an answer, unless the answer leaves open whether it took effect.
func (j *Judge) relayed(to string, s node.SessionID, f *wire.Frame) {
	if !f.Head.Response() || len(j.relays[to]) == 0 {
		return
	}
	code := f.Head.Code
	outcomeUnknown := code == wire.CodeFlushDiskTimeout || code == wire.CodeFlushSlaveTimeout || code == wire.CodeSlaveNotAvailable
	if !outcomeUnknown {
		j.relays[to] = slices.DeleteFunc(j.relays[to], func(t relayedTry) bool { return t.session == s && t.opaque == f.Head.Opaque })
	}
}
