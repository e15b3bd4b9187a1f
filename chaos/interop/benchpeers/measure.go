package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"time"
)

const (
	bodyBytes = 1024
	// noLimit is the duration of a load that ends by its count.
	noLimit = 10 * time.Minute
)

// sendRows are in the order of measurement. Those that write most come last, so that their
// write-back disturbs no other row.
var sendRows = []struct {
	row  row
	load load
}{
	{send1, load{producers: 1, inflight: 1, batch: 1, size: bodyBytes}},
	{send16, load{producers: 16, inflight: 1, batch: 1, size: bodyBytes}},
	{send64, load{producers: 64, inflight: 1, batch: 1, size: bodyBytes}},
	{small, load{producers: 64, inflight: 1, batch: 1, size: 128}},
	{pipelined, load{producers: 4, inflight: 32, batch: 1, size: bodyBytes}},
	{batched, load{producers: 16, inflight: 1, batch: 32, size: bodyBytes}},
	{large, load{producers: 16, inflight: 1, batch: 1, size: 64 << 10}},
}

// trial is one run of one system. The first error cancels its context, which ends all later steps.
type trial struct {
	options
	ctx     context.Context
	fail    context.CancelCauseFunc
	cluster cluster
	values  map[row]float64
	dir     string
}

func measure(ctx context.Context, o options, s system) (_ map[row]float64, err error) {
	dir, err := os.MkdirTemp("", "bench-peers-")
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	if s.product != rocketMQProduct {
		o.warmup /= 25
	}
	t := &trial{options: o, values: map[row]float64{}, dir: dir}
	t.ctx, t.fail = context.WithCancelCause(ctx)
	defer t.fail(nil)
	var group *brokerGroup // nil for NATS
	if s.product == natsProduct {
		t.cluster = &natsCluster{binary: o.nats, dir: dir, settings: s.settings}
	} else {
		group = newBrokerGroup(o, s, dir)
		t.cluster = group
	}
	defer t.cluster.kill()
	if err := t.cluster.start(t.ctx); err != nil {
		return nil, err
	}
	switch {
	case s.grpc:
		t.grpc(group)
	case s.whole:
		t.everything(s, group)
	default:
		t.warmUp(time.Now(), func() {})
		t.sends()
	}
	return t.values, context.Cause(t.ctx)
}

func (t *trial) check(err error) bool {
	if err != nil {
		t.fail(err)
	}
	return err == nil
}

func (t *trial) must(r result, err error) result {
	t.check(err)
	return r
}

func (t *trial) everything(s system, group *brokerGroup) {
	if t.cold > 0 {
		if t.write("Cold", t.cold); s.product == rocketMQProduct {
			t.unmap(group)
		}
	}
	began := time.Now()
	t.write("Backlog", t.backlog)
	t.warmUp(began, func() {
		t.read("Backlog", t.backlog)
		if group != nil {
			t.must(group.run(t.ctx, "latency --duration "+(t.duration/2).String()))
		}
	})
	t.values[backlog] = t.read("Backlog", t.backlog).PerSecond
	if group != nil {
		t.delivery(group)
	}
	t.sends()
	if t.cold > 0 {
		t.coldBacklog()
	}
	if group != nil {
		t.failover(group)
	}
}

// read fails unless the whole backlog arrives. A repeated send may have added to it.
func (t *trial) read(topic string, messages int) result {
	r := t.must(t.cluster.read(t.ctx, topic))
	if int(r.Messages) < messages {
		t.fail(fmt.Errorf("read %.0f of the %d messages of %s", r.Messages, messages, topic))
	}
	return r
}

// write sends a backlog message by message, so that its queues are interleaved.
func (t *trial) write(topic string, messages int) {
	t.must(t.cluster.send(t.ctx, load{topic: topic, producers: 4, inflight: 32, batch: 1, size: bodyBytes, count: messages, duration: noLimit}))
}

// unmap makes RocketMQ forget its mapping of what it has written, because the kernel evicts no
// mapped page. A restart does that for all but the last segment, so the segment is filled first.
func (t *trial) unmap(g *brokerGroup) {
	const segmentBytes = 1 << 30
	rest := segmentBytes - t.cold*bodyBytes%segmentBytes
	t.must(g.send(t.ctx, load{topic: "Filler", producers: 8, inflight: 1, batch: 128, size: bodyBytes, count: rest / bodyBytes, duration: noLimit}))
	if t.check(g.stop()) {
		t.check(g.start(t.ctx))
	}
}

// warmUp gives a JVM time to compile every measured path. The counts keep the logs small.
func (t *trial) warmUp(began time.Time, reads func()) {
	const maxBytes = 64 << 20
	end := began.Add(t.warmup)
	for again := true; again; again = time.Now().Before(end) && t.ctx.Err() == nil {
		reads()
		for _, r := range sendRows[2:] {
			l := r.load
			l.topic, l.count, l.duration = "Sends", maxBytes/l.size, t.warmup/50+200*time.Millisecond
			t.must(t.cluster.send(t.ctx, l))
		}
	}
}

func (t *trial) sends() {
	for _, r := range sendRows {
		l := r.load
		l.topic, l.duration = "Sends", t.duration
		var got result
		used := t.using(t.cluster.pids(), func() { got = t.must(t.cluster.send(t.ctx, l)) })
		t.values[r.row] = got.PerSecond
		if r.row == send64 {
			t.values[sendP99], t.values[cpu], t.values[memory] = got.P99Millis, float64(used.cpu.Microseconds())/got.Messages, used.memoryMiB
		}
	}
}

// coldBacklog has a result only if the daemons did read the backlog from the device.
func (t *trial) coldBacklog() {
	t.check(evict(t.dir))
	var got result
	used := t.using(t.cluster.pids(), func() { got = t.read("Cold", t.cold) })
	if share := float64(used.readBytes) / (got.Messages * bodyBytes); share >= 0.9 {
		t.values[cold] = got.PerSecond
	} else {
		log.Printf("only %.0f %% of the cold backlog came from the device, so its row is left out", 100*share)
	}
}

func (t *trial) delivery(g *brokerGroup) {
	r := t.must(g.run(t.ctx, "latency --rate 1000 --duration "+t.duration.String()))
	t.values[deliveryP50], t.values[deliveryP99] = r.P50Millis, r.P99Millis
	end := g.begin(t.ctx, "read --topic Backlog --repeat --duration 1h")
	t.values[disturbedP99] = t.must(g.run(t.ctx, "send --topic Sends --producers 64 --duration "+t.duration.String())).P99Millis
	t.must(end(true))
}

func (t *trial) failover(g *brokerGroup) {
	if !t.check(g.start(t.ctx)) {
		return
	}
	end := g.begin(t.ctx, "send --producers 4 --rate 200 --duration 5m")
	time.Sleep(t.duration)
	g.master.Kill()
	t.must(g.run(t.ctx, "send --producers 1 --count 1"))
	time.Sleep(time.Second)
	t.values[gap] = t.must(end(true)).LongestGapMillis
}
