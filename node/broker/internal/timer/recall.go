package timer

import (
	"encoding/base64"
	"fmt"
	"strconv"
	"strings"

	"lockstep/node"
	"lockstep/node/broker/internal/names"
	"lockstep/node/broker/internal/pending"
	"lockstep/node/broker/internal/replog"
	"lockstep/node/wire"
	"lockstep/storage"
)

// handle is RocketMQ's recall handle with two more words, which clients ignore.
type handle struct {
	topic, group, due, key string
	seq                    pending.Seq
	ticket                 pending.Ticket
}

func (h handle) String() string {
	return base64.URLEncoding.EncodeToString(fmt.Appendf(nil, "v1 %s %s %s %s %d %d", h.topic, h.group, h.due, h.key, h.seq, h.ticket))
}

func parseHandle(text string) (handle, bool) {
	raw, err := base64.RawURLEncoding.DecodeString(strings.TrimRight(text, "="))
	words := strings.Split(string(raw), " ")
	n := len(words)
	if err != nil || n < 7 || words[0] != "v1" {
		return handle{}, false
	}
	seq, seqErr := strconv.ParseUint(words[n-2], 10, 63)
	ticket, ticketErr := strconv.ParseUint(words[n-1], 10, 63)
	h := handle{words[1], words[2], words[3], strings.Join(words[4:n-2], " "), pending.Seq(seq), pending.Ticket(ticket)}
	return h, seqErr == nil && ticketErr == nil
}

// RecallHandle returns the handle of a message for topic that is held at seq, or "" if it
// is no timer message.
func (t *Service) RecallHandle(topic string, held *pending.Message, seq pending.Seq) string {
	due := held.Get(propOut)
	if due == "" || held.QueueID != storage.TimerQueue {
		return ""
	}
	return handle{topic, t.o.BrokerName, due, held.Get(pending.PropUniqueKey), seq, held.Ticket}.String()
}

// RecallHandleOf is RecallHandle for a record of the timers' queue. It fails if that is none.
func (t *Service) RecallHandleOf(record []byte) (string, bool) {
	m, err := pending.Decode(record)
	if err != nil {
		return "", false
	}
	m.QueueID = m.From.ID
	return t.RecallHandle(m.Topic, m, m.Seq), true
}

// ServeRecall answers code 370. Success means that the message is never delivered.
func (t *Service) ServeRecall(_ node.Now, s node.SessionID, f *wire.Frame) {
	var asked wire.RecallRequest
	if !t.env.Header(s, f, &asked) {
		return
	}
	switch h, ok := parseHandle(asked.RecallHandle); {
	case !t.o.RecallMessageEnable:
		t.env.Reject(s, f, wire.CodeNoPermission, "recall failed, operation is forbidden (recallMessageEnable)")
	case !ok || !h.ticket.Valid():
		t.env.Reject(s, f, wire.CodeIllegalOperation, "recall failed, the handle is invalid or was not issued by a Lockstep broker")
	case h.topic != asked.Topic:
		t.env.Reject(s, f, wire.CodeIllegalOperation, "recall failed, topic not match: the handle is for "+names.QuoteShort(h.topic))
	case h.group != t.o.BrokerName:
		t.env.Reject(s, f, wire.CodeIllegalOperation, "recall failed, the handle is for broker "+names.QuoteShort(h.group))
	default:
		t.recall(s, &wire.Frame{Head: f.Head}, h)
	}
}

func (t *Service) recall(s node.SessionID, f *wire.Frame, h handle) {
	q := pending.Query{Queue: storage.TimerQueue, Seq: h.seq, Ticket: h.ticket}
	q.Match = func(m *pending.Message) bool {
		return m.Ticket == h.ticket && m.Topic == h.topic && m.Get(pending.PropUniqueKey) == h.key
	}
	q.Done = func(m *pending.Message, why *replog.Refusal) {
		switch {
		case why != nil:
			t.env.Reject(s, f, why.Code, why.Remark)
			return
		case m != nil:
			t.counts.Recalled++
			t.store.End(m, nil)
		case h.ticket.Due() <= t.store.Now(): // before that, only an earlier recall can have ended it
			t.env.Reject(s, f, wire.CodeIllegalOperation, "recall failed, timestamp invalid: the message's delivery time has passed")
			return
		}
		if !f.Head.Oneway() {
			t.log.Await(replog.Waiter{End: t.log.End(), Session: s, Opaque: f.Head.Opaque, Kind: replog.WaitResult, Epoch: t.log.CurrentEpoch(),
				Sealed: f.Head.Sealed, Recall: &replog.Recall{MessageID: h.key}})
		}
	}
	t.store.Find(q)
}
