package main

import (
	"context"
	"strings"
	"time"
)

type (
	product    string
	systemName string
)

const (
	rocketMQProduct product = "RocketMQ"
	natsProduct     product = "NATS"
	lockstepProduct product = "Lockstep"
)

// system is a product with its settings.
type system struct {
	name     systemName
	product  product
	settings []string // broker keys, or lines of NATS's jetstream block
	whole    bool     // reads, delivery and failover are measured too; they do not depend on the flush mode
	grpc     bool     // measured through its proxy instead
}

const asyncFlush = "flushDiskType=ASYNC_FLUSH"

var systems = []system{
	{name: "rocketmq-sync", product: rocketMQProduct, whole: true},
	{name: "lockstep-sync", product: lockstepProduct, whole: true},
	{name: "nats-sync", product: natsProduct, settings: []string{"sync_interval: always"}, whole: true},
	{name: "rocketmq-async", product: rocketMQProduct, settings: []string{asyncFlush}},
	{name: "lockstep-async", product: lockstepProduct, settings: []string{asyncFlush}},
	{name: "lockstep-received", product: lockstepProduct, settings: []string{asyncFlush, "ackClass=received"}},
	{name: "nats-default", product: natsProduct},
	{name: "rocketmq-grpc", product: rocketMQProduct, grpc: true},
	{name: "lockstep-grpc", product: lockstepProduct, grpc: true},
}

func systemNames() string {
	var names []string
	for _, s := range systems {
		names = append(names, string(s.name))
	}
	return strings.Join(names, ", ")
}

// queues is the number of queues of a topic, or subjects of a stream.
const queues = 8

// load is a closed loop of acknowledged sends. Each producer has its own connection.
type load struct {
	topic                            string
	producers, inflight, batch, size int
	count                            int // messages; 0 is no limit
	duration                         time.Duration
}

// result is what a generator reports, as "lockstep bench --json" does.
type result struct{ Messages, PerSecond, P50Millis, P99Millis, LongestGapMillis float64 }

// cluster is three replicas of one product, with its generator.
type cluster interface {
	// start runs the daemons that are down, and waits until all replicas are in sync.
	start(ctx context.Context) error
	kill()
	pids() []int
	send(ctx context.Context, l load) (result, error)
	// read reads a topic from its beginning to its end, 32 messages at a time from each queue.
	read(ctx context.Context, topic string) (result, error)
}
