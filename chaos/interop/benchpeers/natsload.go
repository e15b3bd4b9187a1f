package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
)

const (
	natsTimeout = 30 * time.Second
	pullBatch   = 32
	// natsCacheTime is just above the 10 s for which a server keeps a block that it has read.
	natsCacheTime = 11 * time.Second
)

// natsClients runs a client with its own connection for each address.
func natsClients(addrs []string, ramp time.Duration, client func(i int, js jetstream.JetStream, t *tally) error) (result, error) {
	return runClients(len(addrs), ramp, func(i int, t *tally) error {
		js, err := natsConnect(addrs[i])
		if err != nil {
			return err
		}
		defer js.Conn().Close()
		return client(i, js, t)
	})
}

// send publishes a batch as that many asynchronous messages, and waits for all of them.
func (c *natsCluster) send(ctx context.Context, l load) (result, error) {
	leader, err := c.stream(ctx, l.topic)
	if err != nil {
		return result{}, err
	}
	var subjects [queues]string
	for q := range subjects {
		subjects[q] = fmt.Sprint(l.topic, ".", q)
	}
	body, more := l.body(), l.begin(ctx)
	return natsClients(slices.Repeat([]string{leader}, l.producers), l.ramp, func(queue int, js jetstream.JetStream, t *tally) error {
		var window []published
		for more() {
			queue = (queue + 1) % queues
			for range l.batch {
				began := time.Now()
				ack, err := js.PublishAsync(subjects[queue], body)
				if err != nil {
					return err
				}
				window = append(window, published{began, ack})
			}
			due := max(0, len(window)-(l.inflight-1)*l.batch)
			if err := t.await(window[:due]); err != nil {
				return err
			}
			window = window[due:]
		}
		return errors.Join(ctx.Err(), t.await(window))
	})
}

type published struct {
	began time.Time
	ack   jetstream.PubAckFuture
}

func (t *tally) await(messages []published) error {
	for _, m := range messages {
		select {
		case <-m.ack.Ok():
			t.acknowledged(m.began)
		case err := <-m.ack.Err():
			return err
		}
	}
	return nil
}

// read makes new consumers for each pass over the backlog, and does not count the time that this takes.
func (c *natsCluster) read(ctx context.Context, d time.Duration) (all result, err error) {
	var seconds float64
	for seconds < d.Seconds() {
		r, err := c.readPass(ctx, backlogTopic, d-time.Duration(seconds*float64(time.Second)))
		if err != nil {
			return all, err
		}
		all.Messages += r.Messages
		seconds += r.Messages / r.PerSecond
	}
	all.PerSecond = all.Messages / seconds
	return all, nil
}

func (c *natsCluster) readOnce(ctx context.Context) (result, error) {
	return c.readPass(ctx, backlogTopic, turnGrace)
}

// evict first waits until the servers have dropped the blocks that they keep after a read.
func (c *natsCluster) evict(ctx context.Context) error {
	select {
	case <-time.After(time.Until(c.lastRead.Add(natsCacheTime))):
		return evictFiles(c.dir, c.pids())
	case <-ctx.Done():
		return ctx.Err()
	}
}

// readPass uses the cheapest consumer: one replica, in memory, without acknowledgements. Each client
// connects to the server that runs its consumer.
func (c *natsCluster) readPass(ctx context.Context, topic string, limit time.Duration) (result, error) {
	defer func() { c.lastRead = time.Now() }()
	leader, err := c.stream(ctx, topic)
	if err != nil {
		return result{}, err
	}
	js, err := natsConnect(leader)
	if err != nil {
		return result{}, err
	}
	defer js.Conn().Close()
	var names, addrs []string
	for queue := range queues {
		consumer, err := js.CreateConsumer(ctx, topic, jetstream.ConsumerConfig{FilterSubject: fmt.Sprint(topic, ".", queue),
			AckPolicy: jetstream.AckNonePolicy, Replicas: 1, MemoryStorage: true})
		if err != nil {
			return result{}, err
		}
		info := consumer.CachedInfo()
		names, addrs = append(names, info.Name), append(addrs, cmp.Or(natsAddrOf(info.Cluster), leader))
	}
	end := time.Now().Add(limit)
	return natsClients(addrs, 0, func(queue int, js jetstream.JetStream, t *tally) error {
		return t.pull(ctx, js.Conn(), "$JS.API.CONSUMER.MSG.NEXT."+topic+"."+names[queue], end)
	})
}

// pull asks for a batch and waits for it, as "lockstep bench read" does, until a status message
// says that none are left, or the time is over.
func (t *tally) pull(ctx context.Context, conn *nats.Conn, subject string, end time.Time) error {
	inbox, err := conn.SubscribeSync(nats.NewInbox())
	request := fmt.Appendf(nil, `{"batch":%d,"no_wait":true}`, pullBatch)
	for err == nil && ctx.Err() == nil {
		err = conn.PublishRequest(subject, inbox.Subject, request)
		for i := 0; i < pullBatch && err == nil; i++ {
			var m *nats.Msg
			if m, err = inbox.NextMsg(natsTimeout); err == nil && len(m.Data) == 0 {
				return nil
			}
			t.messages++
		}
		if time.Now().After(end) {
			break
		}
	}
	return errors.Join(err, ctx.Err())
}
