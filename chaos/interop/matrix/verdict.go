package main

import (
	"context"
	"errors"
	"slices"
	"time"

	"lockstep/chaos/interop/driver"
	"lockstep/checker"
)

// result is the verdict on one cell.
type result struct {
	Events, Cell string
	Client       driver.Client
	Path         path
	Role         string

	Findings             []checker.Finding
	Owed, Repeats, Fails int
	// Skips says that a message is missing although no listener has failed it, or another of its batch.
	Skips bool
	// PauseSeconds is the longest time until a send was acknowledged, or from then until a consumer had the message.
	// It leaves out runs with a failed message, which wait for a retry.
	PauseSeconds float64
}

const (
	// leastOwed is how many messages that were sent after the events a subscriber must be owed.
	leastOwed = 8
	// recovery is how long after the events a message is waited for. It covers a route poll, a heartbeat and a transaction's check.
	// The wait goes on for as long as one arrives within each patience, which covers a check alone.
	recovery, patience = 100 * time.Second, 45 * time.Second
	// committed is the age at which a client has committed a message that it has finished.
	committed = 15 * time.Second
)

// place excuses what was stored after a snapshot and reverted, and one-way sends that a server's event may have hit.
func (c *cell) place(id string) (brokerGroup string, kept bool) {
	m, s := c.messages[id], c.stage
	if c.sending == driver.OneWay && s.events.hitsServer() {
		const inFlight, newRoute = 5 * time.Second, 35 * time.Second
		return "", m.ackedAt < s.eventsBegan-inFlight || m.ackedAt > s.eventsEnded+newRoute
	}
	return "", m.ackedAt < s.reverted.from || m.ackedAt >= s.reverted.to
}

// holdsForEach asks something about each subscriber.
func (c *cell) holdsForEach(holds func(subscriber string) bool) bool {
	c.Lock()
	defer c.Unlock()
	return !slices.ContainsFunc(c.subscribers(), func(subscriber string) bool { return !holds(subscriber) })
}

// flows says whether each subscriber has begun.
func (c *cell) flows() bool {
	return c.holdsForEach(func(subscriber string) bool { return len(c.judge.Owed(subscriber, c.place)) > 0 })
}

func (c *cell) sawEnough() bool {
	return c.holdsForEach(func(subscriber string) bool {
		late := slices.DeleteFunc(c.judge.Owed(subscriber, c.place), func(m checker.Published) bool { return m.SentAt < int64(c.stage.eventsEnded) })
		return len(late) >= leastOwed
	})
}

func (c *cell) missing() (n int) {
	c.Lock()
	defer c.Unlock()
	for _, subscriber := range c.subscribers() {
		n += len(c.judge.Missing(subscriber, c.place))
	}
	return n
}

// readBack gives a producer's judge what its queues have gained.
func (c *cell) readBack(ctx context.Context) error {
	var queues [][]string
	for _, f := range c.stage.feeds {
		own, err := f.read(ctx, c)
		if err != nil {
			return err
		}
		queues = append(queues, own...)
	}
	c.Lock()
	defer c.Unlock()
	for i, ids := range queues {
		if i < len(c.queues) {
			ids = ids[min(len(c.queues[i]), len(ids)):]
		}
		for _, id := range ids {
			if m := c.messages[id]; m == nil || m.rolledBack {
				c.judge.Unwanted(theGroup, id)
			} else {
				c.judge.Consume(theGroup, id)
			}
		}
	}
	c.queues = queues
	return nil
}

// verdicts waits while missing messages still arrive, and then judges every cell.
func (s *stage) verdicts(ctx context.Context) (results []result, err error) {
	for before, progressed := -1, s.now(); before != 0 && s.now() < max(s.eventsEnded+recovery, progressed+patience); pause(ctx, 2*time.Second) {
		missing := 0
		for _, c := range s.cells {
			if c.produces() && (before < 0 || c.missing() > 0) {
				err = c.readBack(ctx)
			}
			if err != nil || ctx.Err() != nil {
				return nil, errors.Join(err, context.Cause(ctx))
			}
			missing += c.missing()
		}
		if missing != before {
			before, progressed = missing, s.now()
		}
	}
	for _, c := range s.cells {
		if c.produces() { // again, for what was stored late
			err = errors.Join(err, c.readBack(ctx))
		}
		results = append(results, c.verdict())
	}
	return results, err
}

func (c *cell) verdict() result {
	c.Lock()
	defer c.Unlock()
	r := result{Events: c.stage.play, Cell: c.String(), Client: c.client, Path: c.path, Role: c.name, Fails: c.failures, Findings: c.judge.CheckQueues(c.queues)}
	for _, subscriber := range c.subscribers() {
		mayRepeat := func(id string) bool { return c.mayRepeat(subscriber, c.messages[id]) }
		r.Findings = append(r.Findings, c.judge.Audit(subscriber, c.place, checker.Demands{Least: leastOwed, GoesOn: int64(c.stage.eventsEnded), MayRepeat: mayRepeat})...)
		r.Repeats += len(c.judge.Repeats(subscriber))
		for _, missing := range c.judge.Missing(subscriber, c.place) {
			r.Skips = r.Skips || !c.failedRuns[c.messages[missing.ID].run]
		}
		for _, owed := range c.judge.Owed(subscriber, c.place) {
			r.Owed++
			switch m := c.messages[owed.ID]; {
			case c.produces():
				r.PauseSeconds = max(r.PauseSeconds, (m.ackedAt - time.Duration(m.SentAt)).Seconds())
			case !c.failedRuns[m.run] && m.first[subscriber] > c.stage.eventsBegan:
				r.PauseSeconds = max(r.PauseSeconds, (m.first[subscriber] - max(m.ackedAt, c.stage.eventsBegan)).Seconds())
			}
		}
	}
	if c.starts != nil {
		r.Findings = append(r.Findings, checker.Finding{Name: "no-start", Text: c.starts.Error()})
	}
	return r
}

func (c *cell) mayRepeat(subscriber string, m *message) bool {
	switch began := c.stage.eventsBegan; {
	case c.name == podsRole: // a deployment does not bring the history back
		return m.first[subscriber] > began-committed || m.last[subscriber] < began
	case c.stage.events.has(noEvent):
		return c.failedRuns[m.run] || c.produces() && time.Duration(m.SentAt) < began // a send can time out while all clients start
	}
	return true
}
