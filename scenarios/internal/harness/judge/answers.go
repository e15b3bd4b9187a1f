package judge

import (
	"bytes"
	"encoding/binary"
	"strings"

	"lockstep/checker"
	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness/setup"
	"lockstep/storage"
)

// Judge follows what brokers are asked and what they answer: a SEND_OK, and a message
// that a consumer is given, is checked at the instant it leaves the broker.

// brokerSeen is what the judge has seen of one broker.
type brokerSeen struct {
	serving ha.MasterEpoch      // the epoch it serves, 0 while none
	last    ha.MasterEpoch      // the one it served before,
	until   int64               // and until when
	role    ha.MasterEpoch      // the epoch of the last role that this process has applied
	follows bool                // it has taken up a stream, and has not changed its role or cut its log since
	torn    tornEntry           // that its log ended in when it started
	asked   map[requestID]asked // sends and pulls under way
	heard   []answerID          // from other brokers, not passed on yet
}

// asked is what a request wants.
type asked struct {
	pull bool
	// sendsBack says that the pull may get other store hosts than the records have.
	sendsBack bool
	key       string // of a send
	try       string // the id that a relay has given to all its tries of the send
}

// requestID names a request that reached a node, or that one made.
type requestID struct {
	node    string
	session node.SessionID
	opaque  int32
}

func (j *Judge) broker(name string) *brokerSeen {
	b := j.brokers[name]
	if b == nil {
		b = &brokerSeen{asked: map[requestID]asked{}}
		j.brokers[name] = b
	}
	return b
}

// epochAt is the epoch a broker answers in. What it decided before it gave its
// authority up leaves in the same batch, at the same instant.
func (b *brokerSeen) epochAt(now int64) ha.MasterEpoch {
	if b.serving == 0 && b.until == now {
		return b.last
	}
	return b.serving
}

// sendUnderWay is the key of the message that a request carries which a broker has not
// answered, "" without one.
func (j *Judge) sendUnderWay(id requestID) string { return j.broker(id.node).asked[id].key }

// OnDeliver notes which request carries which message, and which asks for some.
func (j *Judge) OnDeliver(to string, s node.SessionID, f *wire.Frame) {
	if f.Replica != nil && j.divergence != nil {
		j.divergence.delivered(to, s, f.Replica)
	}
	if f.Link != wire.Remoting {
		return
	}
	if j.relayed(to, s, f); setup.IsProxy(to) {
		return
	}
	if f.Head.Response() {
		j.heard(to, f)
		j.Records.answer(to, s, f, j.now())
		return
	}
	id := requestID{to, s, f.Head.Opaque}
	switch f.Head.Code {
	case wire.ReqForceElection, wire.ReqCleanBrokerData:
		if group, _ := f.Head.Ext.Get("brokerName"); j.setup.HasGroup(group) {
			j.forced[strings.Clone(group)], j.switched = true, j.now()
		}
	case wire.ReqSwitchMaster, wire.ReqElectMaster:
		group, _ := f.Head.Ext.Get("brokerName")
		if _, ofBroker := f.Head.Ext.Get("lsStore"); !ofBroker && (j.setup.HasGroup(group) || setup.IsBroker(to)) {
			j.switched = j.now()
		}
	case wire.ReqRegisterBroker:
		j.noteRegistration(to, f)
	case wire.ReqUpdateControllerConfig:
		j.allowsUnclean = j.allowsUnclean || bytes.Contains(f.Body, []byte("enableElectUncleanMaster"))
	case wire.ReqPull, wire.ReqLitePull:
		j.broker(to).asked[id] = asked{pull: true, sendsBack: wire.ClientOf(&f.Head).SendsBackToStoreHost}
	case wire.ReqSendMessage, wire.ReqSendMessageV2, wire.ReqSendBatch:
		if key := keyOfSend(f); key != "" {
			if !f.Head.Oneway() { // it gets no answer, and a relay may use its opaque for another request
				j.broker(to).asked[id] = asked{key: key, try: j.noteRepeat(f)}
			}
			j.noteTry(key)
			j.Ledger.Began(setup.GroupOf(to), key, j.now())
		}
	}
	if len(j.hooks.sends) > 0 {
		fire(&j.hooks, &j.hooks.sends, sendSeen{id, j.sendUnderWay(id)})
	}
}

// noteRepeat returns a send's try, and remembers it if a relay has marked the send as a repeat. That can overtake the first try,
// so either may be answered with the place of the other.
func (j *Judge) noteRepeat(f *wire.Frame) (try string) {
	try, repeated := f.Try()
	try = strings.Clone(try)
	if repeated {
		j.repeatedTries[try] = true
	}
	return try
}

// keyOfSend is the key of the message that a send carries, "" without one.
func keyOfSend(f *wire.Frame) string {
	if f.Send != nil {
		return Property(f.Send.Properties, "KEYS")
	}
	req, err := f.SendRequest()
	if err != nil {
		return ""
	}
	return Property(req.Properties, "KEYS")
}

// OnSend checks every SEND_OK at the instant it leaves the broker.
func (j *Judge) OnSend(from string, s node.SessionID, f *wire.Frame) {
	if f.Replica != nil && j.divergence != nil {
		j.divergence.sent(from, s, f.Replica)
	}
	if f.Link != wire.Remoting {
		return
	}
	if !f.Head.Response() {
		if len(j.hooks.proxied) > 0 && f.Head.Code == wire.ReqPull {
			j.hooks.pulling[from] = true
		}
		if len(j.hooks.proxied) > 0 && f.Send != nil {
			fire(&j.hooks, &j.hooks.proxied, sendSeen{requestID{node: from}, strings.Clone(keyOfSend(f))})
		}
		j.relay(from, s, f)
		j.noteMembers(f)
		j.Records.request(from, s, f, j.now())
		return
	}
	j.askDisks()
	b := j.brokers[from]
	if b == nil {
		return
	}
	id := requestID{from, s, f.Head.Opaque}
	want, ok := b.asked[id]
	delete(b.asked, id)
	j.noteTry(want.key)
	switch {
	case !ok:
	case b.forwards(f):
		j.Marks[Forwarded]++
	case f.Head.Code != wire.CodeSuccess:
		j.RefusedLog = append(j.RefusedLog, RefusedSeen{j.now(), from, f.Head.Code})
		j.noteOverload(from, f)
	case want.pull:
		j.served(from, b.serving, f.Body, want.sendsBack)
	default:
		j.acknowledged(from, b.epochAt(j.now()), want, f)
	}
}

// acknowledged takes a SEND_OK.
func (j *Judge) acknowledged(from string, epoch ha.MasterEpoch, send asked, f *wire.Frame) {
	key, group, now := send.key, setup.GroupOf(from), j.now()
	resp, err := AnswerOf(f)
	if err != nil {
		j.Ledger.Acknowledged(checker.Ack{Key: key, Group: group, Log: -1, At: now})
		return
	}
	j.Invariants.AcknowledgedAt(from, group, epoch, LogOf(&resp), now)
	j.AckLog = append(j.AckLog, AckSeen{At: now, Group: group, Epoch: epoch, Node: from, Log: LogOf(&resp)})
	j.Ledger.Acknowledged(checker.Ack{Key: key, Group: group, Master: j.truth.ID(from), Epoch: epoch, Log: LogOf(&resp), QueueOffset: resp.QueueOffset, Claim: resp.Durability, At: now,
		MayRepeat: j.deduplicates() || j.repeatedTries[send.try]})
	if r := j.Recoveries[group]; r != nil {
		r.Acknowledged(epoch, now)
	}
}

// served enters what a pull is answered with: records, one behind the other.
func (j *Judge) served(from string, epoch ha.MasterEpoch, body []byte, sendsBack bool) {
	group, id := setup.GroupOf(from), j.truth.ID(from)
	var previous []byte
	for len(body) >= 4 {
		size := int(binary.BigEndian.Uint32(body))
		if size <= 0 || size > len(body) {
			size = len(body) // no message: the ledger says so
		}
		record := body[:size]
		if sendsBack {
			record = asStored(record, func(at ha.LogOffset) []byte { return j.truth.Cached(group, id, at, size) })
		}
		if bytes.Equal(record, j.Forged) {
			j.Ledger.Excused.Use(checker.DamagedLog, "a forged record of "+from)
		} else {
			j.Ledger.Served(group, id, epoch, record, j.now())
			j.Ledger.ServedAfter(id, previous, record, j.now())
			previous = record
		}
		body = body[size:]
	}
}

// asStored returns the record on the broker's disk if the served one differs from it only in its store host.
func asStored(served []byte, disk func(ha.LogOffset) []byte) []byte {
	r, damage := storage.DecodeRecord(served)
	if damage != "" || r.StoreHost().Port == 0 {
		return served
	}
	if stored := disk(r.Physical); bytes.Equal(storage.WithStoreHost(stored, r.StoreHost()), served) {
		return stored
	}
	return served
}

// Read ends the last stage of a recovery: a message stored in a new epoch was
// consumed. The newest barrier at or below its place tells the epoch.
func (j *Judge) Read(group string, at int64, log ha.LogOffset) {
	r := j.Recoveries[group]
	if r == nil {
		return
	}
	if starts := j.epochStarts[group]; len(starts) > 0 && log >= starts[len(starts)-1].Start {
		r.Consumed(starts[len(starts)-1].Epoch, at)
		j.noteRead(electionID{group, starts[len(starts)-1].Epoch}, at)
	}
}

// AnswerOf reads the answer to a send; its message id may not be a text yet.
func AnswerOf(f *wire.Frame) (wire.SendMessageResponse, error) {
	if f.SendOK != nil {
		return *f.SendOK, nil
	}
	return f.SendResponse()
}

// LogOf is the commit log offset that an answer names, -1 without one.
func LogOf(resp *wire.SendMessageResponse) ha.LogOffset {
	if resp.MsgID == "" && resp.Stored.IPLen > 0 { // not made into a text yet
		return ha.LogOffset(resp.Stored.Offset)
	}
	if m, err := wire.ParseOffsetMessageID(resp.MsgID); err == nil {
		return ha.LogOffset(m.Offset)
	}
	return -1
}

// Property reads one value from a properties string.
func Property(props, name string) string {
	for len(props) > 0 {
		var pair string
		pair, props, _ = strings.Cut(props, "\x02")
		if key, v, _ := strings.Cut(pair, "\x01"); key == name {
			return v
		}
	}
	return ""
}
