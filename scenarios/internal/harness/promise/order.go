package promise

import (
	"strings"

	"lockstep/checker"
	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/scenarios/internal/harness/judge"
)

// sendOrder holds the newest acknowledged sends of each connection and queue, by broker.
type sendOrder map[string]map[connectionQueue][]storedSend

type connectionQueue struct {
	session node.SessionID
	epoch   ha.MasterEpoch
	topic   string
	queue   int32
}

type storedSend struct {
	arrival int
	log     ha.LogOffset
}

// orderWindow is how many sends are compared with each other.
const orderWindow = 16

// noteRepeat marks the open tries that a repeat can pass, because connections take turns in the send queue.
func (b *brokerState) noteRepeat(repeat *request) {
	for _, r := range b.open {
		r.Overtaken = r.Overtaken || r.try == repeat.try && r.Session != repeat.Session
	}
}

// checkOrder demands that the sends of one connection enter a queue in the order in which they arrived.
func (w *Watch) checkOrder(topic string, made Made) {
	h, err := judge.AnswerOf(made.Answer)
	if w.skips(checker.ConnectionOrder, err != nil || made.Arrival.Repeat || made.Arrival.Overtaken) {
		return
	}
	h.MsgID, _, _ = strings.Cut(h.MsgID, ",")
	if w.order[made.Node] == nil {
		w.order[made.Node] = map[connectionQueue][]storedSend{}
	}
	k := connectionQueue{made.Arrival.Session, made.Epoch, topic, h.QueueID}
	now := storedSend{made.Arrival.Number, judge.LogOf(&h)}
	list := w.order[made.Node][k]
	for _, other := range list {
		if (other.arrival < now.arrival) != (other.log < now.log) {
			w.fail("connection-order", "%s stores two sends of one connection to queue %d of %s in reverse order, at %d and %d",
				made.Node, h.QueueID, topic, other.log, now.log)
			break
		}
	}
	w.order[made.Node][k] = append(list[max(0, len(list)+1-orderWindow):], now)
}
