package main

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
)

const (
	natsTimeout = 30 * time.Second
	pullBatch   = 32
)

// tally is what one client has done.
type tally struct {
	messages  int
	latencies []time.Duration
}

// natsClients runs a client with its own connection for each address, and sums them up.
func natsClients(what string, addrs []string, client func(i int, js jetstream.JetStream, t *tally) error) (r result, err error) {
	began, tallies, errs := time.Now(), make([]tally, len(addrs)), make([]error, len(addrs))
	var clients sync.WaitGroup
	for i, addr := range addrs {
		clients.Go(func() {
			var js jetstream.JetStream
			if js, errs[i] = natsConnect(addr); errs[i] == nil {
				defer js.Conn().Close()
				errs[i] = client(i, js, &tallies[i])
			}
		})
	}
	clients.Wait()
	took := time.Since(began)
	var latencies []time.Duration
	for _, t := range tallies {
		r.Messages += float64(t.messages)
		latencies = append(latencies, t.latencies...)
	}
	r.PerSecond = r.Messages / took.Seconds()
	if slices.Sort(latencies); len(latencies) > 0 {
		r.P99Millis = latencies[len(latencies)*99/100].Seconds() * 1000
	}
	log.Printf("%s: %+v", what, r)
	return r, errors.Join(errs...)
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
	body := make([]byte, l.size)
	_, _ = rand.Read(body) // it never fails
	var issued atomic.Int64
	end := time.Now().Add(l.duration)
	return natsClients(fmt.Sprintf("send %+v", l), slices.Repeat([]string{leader}, l.producers), func(queue int, js jetstream.JetStream, t *tally) error {
		var window []published
		for ctx.Err() == nil && time.Now().Before(end) && (l.count == 0 || issued.Add(int64(l.batch)) <= int64(l.count)) {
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
			t.messages++
			t.latencies = append(t.latencies, time.Since(m.began))
		case err := <-m.ack.Err():
			return err
		}
	}
	return nil
}

// read uses the cheapest consumer: one replica, in memory, without acknowledgements. Each client
// connects to the server that runs its consumer.
func (c *natsCluster) read(ctx context.Context, topic string) (result, error) {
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
	return natsClients("read "+topic, addrs, func(queue int, js jetstream.JetStream, t *tally) error {
		return t.pull(ctx, js.Conn(), "$JS.API.CONSUMER.MSG.NEXT."+topic+"."+names[queue])
	})
}

// pull asks for a batch and waits for it, as "lockstep bench read" does, until a status message
// says that none are left.
func (t *tally) pull(ctx context.Context, conn *nats.Conn, subject string) error {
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
	}
	return errors.Join(err, ctx.Err())
}
