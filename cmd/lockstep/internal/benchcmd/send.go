package benchcmd

import (
	"context"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"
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
	onAck  func(s send)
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
	r.onAck = func(s send) { r.meter.record(s.began, time.Now(), s.messages) }
	r.produceAll(ctx, links)
	return r.meter, nil
}

func (r *run) produceAll(ctx context.Context, links []link) {
	ctx, cancel := context.WithTimeout(ctx, r.warmup+r.duration)
	defer cancel()
	var producers sync.WaitGroup
	for i := range r.producers {
		producers.Go(func() { newProducer(r, links[i%len(links)]).produce(ctx) })
	}
	producers.Wait()
}

// send is one request: the messages with the numbers from first on.
type send struct {
	first, messages int64
	began           time.Time
}

// next waits for a send's turn. If all producers were busy then, the send counts from when
// it was due: otherwise a stall would hide the sends that it delayed.
func (r *run) next(ctx context.Context) (s send, ok bool) {
	s.messages = int64(r.perSend)
	s.first = r.issued.Add(s.messages) - s.messages
	if r.count > 0 {
		s.messages = min(s.messages, int64(r.count)-s.first)
	}
	ok = ctx.Err() == nil && s.messages > 0
	if ok && r.rate > 0 {
		s.began = r.start.Add(time.Duration(float64(s.first) / float64(r.rate) * float64(time.Second)))
		if time.Until(s.began) <= 0 {
			return s, true
		}
		ok = pause(ctx, time.Until(s.began))
	}
	s.began = time.Now()
	return s, ok
}
