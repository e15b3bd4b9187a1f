package main

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// tally is what one client in this process has done.
type tally struct {
	from      time.Time // the end of the ramp
	messages  int
	latencies []time.Duration
}

func (t *tally) acknowledged(began time.Time) {
	if now := time.Now(); now.After(t.from) {
		t.messages++
		t.latencies = append(t.latencies, now.Sub(began))
	}
}

// runClients runs n clients at once, and sums up what they do after the ramp.
func runClients(n int, ramp time.Duration, client func(i int, t *tally) error) (r result, err error) {
	began, tallies, errs := time.Now().Add(ramp), make([]tally, n), make([]error, n)
	var clients sync.WaitGroup
	for i := range n {
		tallies[i].from = began
		clients.Go(func() { errs[i] = client(i, &tallies[i]) })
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
	if err = cmp.Or(errs...); err == nil && r.Messages == 0 {
		err = errors.New("no message was measured")
	}
	return r, err
}

func (l load) body() []byte {
	body := make([]byte, l.size)
	_, _ = rand.Read(body) // it never fails
	return body
}

// begin starts the load's time. Producers call more before each send.
func (l load) begin(ctx context.Context) (more func() bool) {
	var issued atomic.Int64
	end := time.Now().Add(l.ramp + l.duration)
	return func() bool {
		select {
		case <-l.until:
			return false
		default:
		}
		return ctx.Err() == nil && time.Now().Before(end) && (l.count == 0 || issued.Add(int64(l.batch)) <= int64(l.count))
	}
}
