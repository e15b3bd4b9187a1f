package benchcmd

import (
	"context"
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"lockstep/node/wire"
)

// stampBytes begin each body: the run's id, and the send time in nanoseconds since its start.
const stampBytes = 16

// run is what the producers share.
type run struct {
	*options
	id     uint64
	start  time.Time
	issued atomic.Int64
	meter  *meter
	onAck  func(began time.Time)
}

func newRun(o *options) *run {
	now := time.Now()
	return &run{options: o, id: rand.Uint64(), start: now, meter: newMeter(now.Add(o.warmup))}
}

func runSend(ctx context.Context, o *options) (*meter, error) {
	links, err := o.ensureTopic(ctx)
	if err != nil {
		return nil, err
	}
	r := newRun(o)
	r.onAck = func(began time.Time) { r.meter.record(began, time.Now(), 1) }
	r.produceAll(ctx, links)
	return r.meter, nil
}

func (r *run) produceAll(ctx context.Context, links []link) {
	ctx, cancel := context.WithTimeout(ctx, r.warmup+r.duration)
	defer cancel()
	var producers sync.WaitGroup
	for i := range r.producers {
		producers.Go(func() { r.produce(ctx, links[i%len(links)]) })
	}
	producers.Wait()
}

// next waits for a message's turn. If all producers were busy then, the message counts from when
// it was due: otherwise a stall would hide the sends that it delayed.
func (r *run) next(ctx context.Context) (n int64, began time.Time, ok bool) {
	n = r.issued.Add(1) - 1
	ok = ctx.Err() == nil && (r.count == 0 || n < int64(r.count))
	if ok && r.rate > 0 {
		due := r.start.Add(time.Duration(float64(n) / float64(r.rate) * float64(time.Second)))
		if time.Until(due) <= 0 {
			return n, due, true
		}
		ok = pause(ctx, time.Until(due))
	}
	return n, time.Now(), ok
}

func (r *run) produce(ctx context.Context, l link) {
	defer l.close()
	body := make([]byte, r.size)
	for i := range body {
		body[i] = byte(rand.Uint32())
	}
	binary.BigEndian.PutUint64(body, r.id)
	head := &wire.SendMessageRequest{ProducerGroup: r.group, Topic: r.topic, DefaultTopic: "TBW102", DefaultTopicQueueNums: 4,
		BrokerName: l.queues.BrokerName, QueueID: rand.Int32N(l.queues.WriteQueueNums)}
	request := wire.NewRequest(wire.ReqSendMessageV2, 0, head, body)
	for n, began, ok := r.next(ctx); ok; n, began, ok = r.next(ctx) {
		head.QueueID, head.BornTimestamp = (head.QueueID+1)%l.queues.WriteQueueNums, began.UnixMilli()
		head.Properties = fmt.Sprintf("UNIQ_KEY\x01%016X%016X\x02WAIT\x01true\x02", r.id, n)
		binary.BigEndian.PutUint64(body[8:], uint64(began.Sub(r.start)))
		request.SetHeader(head)
		for _, err := l.call(request); err != nil; _, err = l.call(request) {
			if !l.failed(ctx, r.meter, err) {
				return
			}
		}
		r.onAck(began)
	}
}
