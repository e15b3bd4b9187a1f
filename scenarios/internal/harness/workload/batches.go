package workload

import (
	"strconv"
	"time"

	"lockstep/checker"
	"lockstep/internal/invariant"
	"lockstep/node/wire"
	"lockstep/storage"
)

const batchTopic = "DrillBatches"

// A producer sends batches and single messages on one connection without waiting for the answers. A
// consumer reads them back, and commits its offset with each pull.
var _ = register(Workload{Name: "batches", Probe: probeBatches, Topics: []Topic{{batchTopic, 1}}, Start: func(c *Client) {
	b := &batches{Client: c, bodies: map[string]uint64{}}
	c.Every(700*time.Millisecond, func() {
		addr := c.Broker()
		for range c.Rnd.Between(1, 3) {
			b.send(addr)
		}
	})
	c.Every(time.Second, b.pull)
}})

type batches struct {
	*Client
	bodies map[string]uint64 // checksums by key
	next   int64             // the offset of the next pull
}

func (b *batches) message() wire.BatchEntry {
	key := "batched-" + strconv.Itoa(len(b.bodies))
	body := append([]byte(key), make([]byte, b.Rnd.Intn(min(b.Setup.BodyBytes, 200)))...)
	b.bodies[key] = checker.Sum(body)
	return wire.BatchEntry{Body: body, Properties: string(storage.AppendProperty(nil, "UNIQ_KEY", key))}
}

func (b *batches) send(addr string) {
	first := b.message()
	h := &wire.SendMessageRequest{
		ProducerGroup: "drill-batches", Topic: batchTopic, DefaultTopic: "TBW102", DefaultTopicQueueNums: 1, Properties: first.Properties,
	}
	if b.Rnd.Chance(1, 3) {
		b.Ask(addr, wire.NewRequest(wire.ReqSendMessage, 0, h, first.Body), nil)
		return
	}
	body, err := wire.AppendBatchEntry(nil, first)
	for n := b.Rnd.Intn(4); n > 0 && err == nil; n-- {
		body, err = wire.AppendBatchEntry(body, b.message())
	}
	invariant.That(err == nil, "a small batch does not encode")
	h.Batch = true
	b.Ask(addr, wire.NewRequest(wire.ReqSendBatch, 0, h, body), nil)
}

// pull demands consecutive offsets from the one that it asked for, and the bodies that were sent.
func (b *batches) pull() {
	if b.Rnd.Chance(1, 8) { // an old offset is read from the disk
		b.next = b.Rnd.Between(0, b.next)
	}
	h := &wire.PullRequest{ConsumerGroup: "drill-batches", Topic: batchTopic, QueueOffset: b.next, MaxMsgNums: int32(b.Rnd.Between(1, 32)),
		SysFlag: wire.PullCommitOffset | wire.PullSubscription, CommitOffset: b.next, Subscription: "*", ExpressionType: "TAG"}
	b.Ask(b.Broker(), wire.NewRequest(wire.ReqPull, 0, h, nil), func(answer *wire.Frame) {
		from := h.QueueOffset
		for rest := answer.Body; len(rest) > 0; from++ {
			rec, err := checker.ParseRecord(rest)
			key := string(rec.Property("UNIQ_KEY"))
			if err != nil || rec.QueueOffset != from || b.bodies[key] != checker.Sum(rec.Body) {
				b.Fail("batches", "wrong-message", "offset %d of %s is answered with %q at offset %d, or with another body (%v)",
					from, batchTopic, key, rec.QueueOffset, err)
				return
			}
			rest = rest[rec.Size:]
		}
		b.Mark("batch read back")
		b.next = from
	})
}

func probeBatches(p *probe) {
	p.create(probeGroup)
	single, h := p.send(nil), p.sendHeader(nil)
	body, err := wire.AppendBatchEntry(nil, wire.BatchEntry{Body: []byte("p"), Properties: h.Properties})
	invariant.That(err == nil, "a small batch does not encode")
	h.Batch = true
	p.succeed(wire.NewRequest(wire.ReqSendBatch, 0, h, body))
	p.pull(single.QueueOffset + 1)
}
