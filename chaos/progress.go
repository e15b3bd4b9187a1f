package chaos

import (
	"context"
	"errors"
	"io/fs"
	"time"

	"lockstep/checker"
)

// progress summarises the stock clients' journals while they grow. It parses each line
// once, so a poll costs no more in a long run than in a short one.
type progress struct {
	sent, read journalTail

	ended     map[checker.Status]time.Time // when the newest send with each outcome began
	delivered time.Time                    // when the newest delivered send began

	began    map[string]time.Time // by key
	consumed map[string]bool
	unread   map[string]bool // acknowledged, and not yet consumed
}

func newProgress(sent, read string) *progress {
	return &progress{sent: journalTail{name: sent}, read: journalTail{name: read},
		ended: map[checker.Status]time.Time{}, began: map[string]time.Time{}, consumed: map[string]bool{}, unread: map[string]bool{}}
}

// update reads the new lines. A client that is still starting has no journal yet.
func (p *progress) update() error {
	for _, tail := range []*journalTail{&p.sent, &p.read} {
		if err := tail.advance(p.add); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}

// add takes one outcome. A delivery may be journalled before its send.
func (p *progress) add(o *outcome) {
	if op := o.op(); op.Kind == checker.Read {
		p.consumed[o.Key] = true
	} else {
		began := time.Unix(0, o.Invoke)
		p.began[o.Key] = began
		if began.After(p.ended[op.Status]) {
			p.ended[op.Status] = began
		}
		if op.Status == checker.Done {
			p.unread[o.Key] = true
		}
	}
	if p.consumed[o.Key] {
		delete(p.unread, o.Key)
		if began := p.began[o.Key]; began.After(p.delivered) {
			p.delivered = began
		}
	}
}

// await polls the journals until a condition holds or one of them is unreadable.
func (p *progress) await(ctx context.Context, limit time.Duration, what string, holds func() bool) error {
	var unreadable error
	err := until(ctx, limit, what, func() bool {
		unreadable = p.update()
		return unreadable != nil || holds()
	})
	return errors.Join(err, unreadable)
}

// acknowledging waits until a send that begins from now on is acknowledged.
func (p *progress) acknowledging(ctx context.Context, limit time.Duration) error {
	from := time.Now()
	return p.await(ctx, limit, "a send acknowledged", func() bool { return p.ended[checker.Done].After(from) })
}

// succeeding waits until, of the sends that begin from now on, one is acknowledged and one delivered.
func (p *progress) succeeding(ctx context.Context) error {
	from := time.Now()
	if err := p.acknowledging(ctx, roundLimit); err != nil {
		return err
	}
	return p.await(ctx, roundLimit, "a send of after the fault delivered", func() bool { return p.delivered.After(from) })
}

// caughtUp waits until the consumer has every acknowledged key.
func (p *progress) caughtUp(ctx context.Context) error {
	return p.await(ctx, 2*roundLimit, "the consumer to read everything acknowledged", func() bool { return len(p.unread) == 0 })
}
