package transaction

import (
	"strconv"
	"time"

	"lockstep/node"
	"lockstep/node/broker/internal/dedup"
	"lockstep/node/broker/internal/env"
	"lockstep/node/broker/internal/metadata"
	"lockstep/node/broker/internal/names"
	"lockstep/node/broker/internal/pending"
	"lockstep/node/wire"
	"lockstep/storage"
)

const (
	// producerPoll is how often a check looks for a producer while none is connected.
	producerPoll = 5 * time.Second
	// producerWait is how long that goes on: RocketMQ's default fileReservedTime.
	producerWait = 72 * time.Hour
)

// Due asks a producer about an open transaction, or gives it up. Only checks that were
// sent count against transactionCheckMax.
func (t *Service) Due(m *pending.Message) pending.Outcome {
	if int(m.Tries) >= t.o.TransactionCheckMax {
		return t.discard(m)
	}
	s, connected := t.producers.ProducerSession(m.Get(propGroup), m.Topic, uint64(m.Seq)+uint64(m.Tries))
	if !connected && t.store.Now()-m.Ticket.Due() < pending.Millis(producerWait.Milliseconds()) {
		t.unasked, t.unaskedUntil = m.Get(propGroup), t.env.Now.Mono.Add(2*producerPoll)
		return pending.Outcome{Again: min(producerPoll, t.o.TransactionCheckInterval)}
	}
	m.Tries++
	if connected && t.check(s, *m) != nil {
		return t.discard(m)
	}
	return pending.Outcome{Again: t.o.TransactionCheckInterval}
}

// Unasked returns a producer group that has open transactions and no producer to ask, or "".
func (t *Service) Unasked() string {
	if t.env.Now.Mono >= t.unaskedUntil {
		return ""
	}
	return t.unasked
}

// check sends code 39 with the message as the producer sent it.
func (t *Service) check(s node.SessionID, m pending.Message) error {
	m.Set(propChecks, strconv.Itoa(int(m.Tries)))
	p, err := t.store.LayOut(&m)
	if err != nil {
		return err
	}
	body, id := p.Record.Bytes, m.Get(pending.PropUniqueKey)
	p.Record.Place(body, int64(m.Seq), m.Log, int64(m.Stored))
	f := wire.NewRequest(wire.ReqCheckTransaction, t.env.NextOpaque(), &wire.CheckTransactionRequest{
		Topic: m.Topic, TranStateTableOffset: int64(m.Seq), CommitLogOffset: int64(m.Log), MsgID: id, TransactionID: id,
		OffsetMsgID: storage.MessageID(t.env.StoreHost, m.Log), BrokerName: t.o.BrokerName,
	}, body)
	f.Head.Flag, f.Head.Version = wire.FlagOneway, env.BrokerVersion
	t.env.Fx.Send(s, f)
	t.counts.Checks++
	return nil
}

// discard moves an undecided message to the topic where an operator can read it. Its producer may still decide it.
func (t *Service) discard(m *pending.Message) pending.Outcome {
	if _, ok := t.metadata.Topic(names.TransCheckTopic); !ok {
		t.metadata.CreateTopics(t.env.Now, metadata.NewTopic(names.TransCheckTopic, 1, wire.PermRead|wire.PermWrite))
	}
	t.counts.Discarded++
	m.Remove(dedup.Property) // a repeated send is answered with the half message
	m.Topic, m.QueueID = names.TransCheckTopic, 0
	return pending.Outcome{Next: m}
}
