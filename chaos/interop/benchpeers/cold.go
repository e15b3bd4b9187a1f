package main

import (
	"context"
	"errors"
	"fmt"
	"time"
)

// leastColdShare of a cold backlog's bodies must come from the device, or the turn does not count.
const leastColdShare = 0.9

// readCold reads the backlog once, with none of it in memory.
func readCold(ctx context.Context, c cluster, _ turn) (figures, error) {
	if err := c.(backlogReader).evict(ctx); err != nil {
		return nil, err
	}
	r, err := readFromDevice(ctx, c)
	return figures{coldRow: r.PerSecond}, err
}

// sendBesideCold runs the 64 producers for as long as it takes to read a cold backlog.
func sendBesideCold(ctx context.Context, c cluster, _ turn) (figures, error) {
	if err := c.(backlogReader).evict(ctx); err != nil {
		return nil, err
	}
	var read result
	var readErr error
	over := make(chan struct{})
	time.AfterFunc(connectTime, func() {
		defer close(over)
		read, readErr = readFromDevice(ctx, c)
	})
	l := load64
	l.topic, l.duration, l.until = sendsTopic, turnGrace, over
	sent, err := c.send(ctx, l)
	<-over
	return figures{coldBesideRow: read.PerSecond, besideP99Row: sent.P99Millis}, errors.Join(err, readErr)
}

func readFromDevice(ctx context.Context, c cluster) (result, error) {
	r, used, err := metered(c.pids(), 0, func() (result, error) { return c.(backlogReader).readOnce(ctx) })
	if share := float64(used.deviceBytes) / (r.Messages * bodyBytes); err == nil && share < leastColdShare {
		err = fmt.Errorf("only %.0f %% of the backlog came from the device: TMPDIR must be on a disk", 100*share)
	}
	return r, err
}
