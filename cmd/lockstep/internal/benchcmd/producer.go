package benchcmd

import (
	"context"
	"encoding/binary"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"

	"lockstep/cmd/lockstep/internal/remoting"
	"lockstep/node/wire"
)

// batchEntryBytes is what a message adds to a batch beside its body, at most.
const batchEntryBytes = 80

// producer keeps up to --inflight sends unanswered on one connection.
type producer struct {
	run        *run
	link       link
	head       wire.SendMessageRequest
	body       []byte
	batch      []byte
	opaque     int32
	unanswered map[int32]send // by opaque
}

func newProducer(r *run, l link) *producer {
	p := &producer{run: r, link: l, body: make([]byte, r.size), unanswered: map[int32]send{},
		head: wire.SendMessageRequest{ProducerGroup: r.group, Topic: r.topic, DefaultTopic: "TBW102", DefaultTopicQueueNums: 4,
			BrokerName: l.queues.BrokerName, QueueID: rand.Int32N(l.queues.WriteQueueNums), Batch: r.perSend > 1}}
	for i := range p.body {
		p.body[i] = byte(rand.Uint32())
	}
	binary.BigEndian.PutUint64(p.body, r.id)
	return p
}

// produce sends until the run ends. After an error it reconnects and repeats what is unanswered.
func (p *producer) produce(ctx context.Context) {
	defer p.link.close()
	for err := p.exchange(ctx); err != nil && p.link.failed(ctx, p.run.meter, err); {
		err = p.exchange(ctx)
	}
}

// exchange uses one connection. It returns nil once the run has ended and all is answered.
func (p *producer) exchange(ctx context.Context) error {
	if err := p.link.connect(); err != nil {
		return err
	}
	for _, opaque := range slices.Sorted(maps.Keys(p.unanswered)) {
		if err := p.write(opaque); err != nil {
			return err
		}
	}
	for {
		if err := p.fill(ctx); err != nil || len(p.unanswered) == 0 {
			return err
		}
		f, err := p.link.conn.Receive()
		if err != nil {
			return err
		}
		if f.Head.Code != wire.CodeSuccess {
			return &remoting.ResponseError{Code: f.Head.Code, Remark: f.Head.Remark}
		}
		if s, ok := p.unanswered[f.Head.Opaque]; ok {
			delete(p.unanswered, f.Head.Opaque)
			p.run.onAck(s)
		}
	}
}

// fill sends until --inflight sends are unanswered, or the run has ended.
func (p *producer) fill(ctx context.Context) error {
	for len(p.unanswered) < p.run.inflight {
		s, ok := p.run.next(ctx)
		if !ok {
			break
		}
		p.opaque++
		p.unanswered[p.opaque] = s
		if err := p.write(p.opaque); err != nil {
			return err
		}
	}
	return nil
}

// write gives each request its own system call, as stock clients do.
func (p *producer) write(opaque int32) (err error) {
	s := p.unanswered[opaque]
	p.head.QueueID, p.head.BornTimestamp = (p.head.QueueID+1)%p.link.queues.WriteQueueNums, s.began.UnixMilli()
	p.head.Properties = p.properties(s.first)
	binary.BigEndian.PutUint64(p.body[8:], uint64(s.began.Sub(p.run.start)))
	if !p.head.Batch {
		return p.link.conn.Send(wire.NewRequest(wire.ReqSendMessageV2, opaque, &p.head, p.body))
	}
	p.batch = p.batch[:0]
	for i := range s.messages {
		if p.batch, err = wire.AppendBatchEntry(p.batch, wire.BatchEntry{Body: p.body, Properties: p.properties(s.first + i)}); err != nil {
			return err
		}
	}
	return p.link.conn.Send(wire.NewRequest(wire.ReqSendBatch, opaque, &p.head, p.batch))
}

func (p *producer) properties(n int64) string {
	return fmt.Sprintf("UNIQ_KEY\x01%016X%016X\x02WAIT\x01true\x02", p.run.id, n)
}
