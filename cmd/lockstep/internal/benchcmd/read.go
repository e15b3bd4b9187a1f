package benchcmd

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"lockstep/cmd/lockstep/internal/remoting"
	"lockstep/node/wire"
	"lockstep/storage"
)

// reader pulls one queue, which held [first, end) at the start.
type reader struct {
	link
	head       wire.PullRequest
	first, end int64
}

func (o *options) readers(links []link) (readers []*reader, err error) {
	for _, l := range links {
		probe := l
		defer probe.close()
		for id := range l.queues.ReadQueueNums {
			r := &reader{link: l, head: wire.PullRequest{ConsumerGroup: o.group, Topic: o.topic, QueueID: id, MaxMsgNums: int32(o.batch),
				MaxMsgBytes: 256 << 10, SysFlag: wire.PullSubscription | wire.PullSuspend, SuspendTimeoutMillis: 500,
				Subscription: "*", ExpressionType: "TAG", BrokerName: l.queues.BrokerName}}
			if r.first, err = probe.offset(wire.ReqGetMinOffset, id); err == nil {
				r.end, err = probe.offset(wire.ReqGetMaxOffset, id)
			}
			if err != nil {
				return nil, fmt.Errorf("offsets of queue %d in %q: %w", id, l.queues.BrokerName, err)
			}
			readers = append(readers, r)
		}
	}
	return readers, nil
}

func (l *link) offset(code, queue int32) (int64, error) {
	var h wire.OffsetResponse
	f, err := l.call(wire.NewRequest(code, 0, &wire.QueueOffsetRequest{Topic: l.o.topic, QueueID: queue, BrokerName: l.queues.BrokerName}, nil))
	if err == nil {
		err = f.Header(&h)
	}
	return h.Offset, err
}

// pull visits the bodies of the next messages.
func (r *reader) pull(visit func(body []byte)) error {
	f, err := r.call(wire.NewRequest(wire.ReqPull, 0, &r.head, nil))
	if err != nil && !remoting.HasCode(err, wire.CodePullNotFound) && !remoting.HasCode(err, wire.CodePullRetryImmediately) &&
		!remoting.HasCode(err, wire.CodePullOffsetMoved) {
		return err
	}
	h, err := f.PullResponse()
	if err != nil {
		return err
	}
	r.head.QueueOffset = h.NextBeginOffset
	for rest := f.Body; len(rest) >= 4; {
		size := min(len(rest), int(binary.BigEndian.Uint32(rest)))
		record, reason := storage.DecodeRecord(rest[:size])
		if reason != "" {
			return errors.New("a pulled message is malformed: " + reason)
		}
		visit(record.Body)
		rest = rest[size:]
	}
	return nil
}

func runRead(ctx context.Context, o *options) (*meter, error) {
	links, err := o.links()
	if err != nil {
		return nil, fmt.Errorf("%w; \"lockstep bench send\" writes a backlog", err)
	}
	readers, err := o.readers(links)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, o.duration)
	defer cancel()
	m := newMeter(time.Now())
	var work sync.WaitGroup
	for _, r := range readers {
		work.Go(func() { r.backlog(ctx, m) })
	}
	work.Wait()
	return m, nil
}

func (r *reader) backlog(ctx context.Context, m *meter) {
	defer r.close()
	for r.head.QueueOffset = r.first; r.head.QueueOffset < r.end && ctx.Err() == nil; {
		began, messages := time.Now(), int64(0)
		if err := r.pull(func([]byte) { messages++ }); err == nil {
			m.record(began, time.Now(), messages)
		} else if !r.failed(ctx, m, err) {
			return
		}
		if r.o.repeat && r.head.QueueOffset >= r.end {
			r.head.QueueOffset = r.first
		}
	}
}

// runLatency does not wait for its last long polls, which a broker may hold for seconds.
func runLatency(ctx context.Context, o *options) (*meter, error) {
	links, err := o.ensureTopic(ctx)
	if err != nil {
		return nil, err
	}
	readers, err := o.readers(links)
	if err != nil {
		return nil, err
	}
	reading, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer cancel()
	var undelivered atomic.Int64
	r := newRun(o)
	r.onAck = func(s send) { undelivered.Add(s.messages) }
	for _, reader := range readers {
		go reader.follow(reading, r.meter, func(body []byte) {
			if len(body) >= stampBytes && binary.BigEndian.Uint64(body) == r.id {
				r.meter.record(r.start.Add(time.Duration(binary.BigEndian.Uint64(body[8:]))), time.Now(), 1)
				undelivered.Add(-1)
			}
		})
	}
	r.produceAll(ctx, links)
	defer time.AfterFunc(o.Timeout, cancel).Stop()
	for undelivered.Load() > 0 {
		if !pause(reading, time.Millisecond) {
			r.meter.fail(fmt.Errorf("%d acknowledged messages were not delivered within --timeout", undelivered.Load()))
			break
		}
	}
	return r.meter, nil
}

func (r *reader) follow(ctx context.Context, m *meter, visit func(body []byte)) {
	defer r.close()
	for r.head.QueueOffset = r.end; ctx.Err() == nil; {
		if err := r.pull(visit); err != nil && !r.failed(ctx, m, err) {
			return
		}
	}
}
