package judge

import (
	"cmp"
	"slices"
	"strings"

	"lockstep/checker"
	"lockstep/node"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness/setup"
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

// ExplainResends allows one more copy for each try that a relay repeated without knowing its outcome. A send that
// was refused gets none: it must not be in the log at all.
func (j *Judge) ExplainResends(ops []checker.Op) {
	for i := range ops {
		if op := &ops[i]; op.Kind == checker.Send && op.Status != checker.Refused {
			op.UnknownTries += j.Resent[op.Key]
		}
	}
}

// relays holds the tries of proxies and forwarding brokers whose outcome they do not know, by node.
type relays map[string][]relayedTry

type relayedTry struct {
	session node.SessionID
	opaque  int32
	key     string
}

// relayKey names the message that a request would store or end: by its key, the group of a send-back or the handle of a recall.
func relayKey(f *wire.Frame) string {
	switch f.Head.Code {
	case wire.ReqSendMessage, wire.ReqSendMessageV2, wire.ReqSendBatch:
		if h, err := f.SendRequest(); err == nil {
			return cmp.Or(Property(h.Properties, "KEYS"), Property(h.Properties, "UNIQ_KEY"))
		}
	case wire.ReqSendBack:
		group, _ := f.Head.Ext.Get("group")
		return group
	case wire.ReqRecallMessage:
		handle, _ := f.Head.Ext.Get("recallHandle")
		return handle
	}
	return ""
}

// relay notes a request that a server passes on. It may store one more copy if an earlier try is in doubt.
func (j *Judge) relay(from string, s node.SessionID, f *wire.Frame) {
	if !setup.IsProxy(from) && !setup.IsBroker(from) {
		return
	}
	key := strings.Clone(relayKey(f))
	if key == "" {
		return
	}
	tries := j.relays[from]
	if i := slices.IndexFunc(tries, func(t relayedTry) bool { return t.key == key }); i >= 0 {
		j.Resent[key]++
		tries = slices.Delete(tries, i, i+1)
	}
	j.relays[from] = append(tries, relayedTry{s, f.Head.Opaque, key})
}

// relayed ends the doubt about a try, unless the answer says that the message may be stored.
func (j *Judge) relayed(to string, s node.SessionID, f *wire.Frame) {
	if !f.Head.Response() || len(j.relays[to]) == 0 {
		return
	}
	if code := f.Head.Code; code != wire.CodeFlushDiskTimeout && code != wire.CodeFlushSlaveTimeout && code != wire.CodeSlaveNotAvailable {
		j.relays[to] = slices.DeleteFunc(j.relays[to], func(t relayedTry) bool { return t.session == s && t.opaque == f.Head.Opaque })
	}
}
