package chaos

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"syscall"
	"time"

	"lockstep/checker"
	"lockstep/internal/event"
	"lockstep/internal/prng"
	"lockstep/scenarios"
)

// trial is an exercise under way. After the first step that fails, the others do nothing.
type trial struct {
	*Cluster
	ctx      context.Context
	journals *progress

	master, slave, leader *daemon // before the fault

	strikes []strike
	met     []scenarios.AssertionMade
	err     error
}

// play runs the script on a whole cluster, which must be whole again afterwards.
func (t *trial) play(script func(*trial)) {
	t.await("all replicas are in sync before the fault", t.setSize(replicas))
	t.hold(time.Duration(prng.New(t.o.Seed).Between(int64(5*time.Second), int64(8*time.Second))))
	t.do(t.findRoles)
	if t.err != nil {
		return
	}
	script(t)
	t.await("all replicas are in sync after the repair", t.setSize(replicas))
	t.do(func() error { return t.ready(t.ctx, roundLimit) })
	t.clientsSucceed("clients succeed after the repair")
}

func (t *trial) findRoles() (err error) {
	for _, e := range t.events() {
		if isLeader(e) {
			t.leader = t.of("controller")[e.Broker-1]
		}
	}
	if t.leader == nil {
		return errors.New("no controller has logged a leader")
	}
	t.master, err = t.Master(t.ctx, roundLimit)
	t.slave = slices.DeleteFunc(t.of("broker"), func(d *daemon) bool { return d == t.master })[0]
	return err
}

func (t *trial) do(step func() error) {
	if t.err != nil {
		return
	}
	if err := step(); t.err == nil { // a step within the step may have failed
		t.err = err
	}
}

func (t *trial) hold(d time.Duration) { t.do(func() error { return pause(t.ctx, d) }) }

// inject applies a fault or a repair to daemons and enters it in the timeline.
func (t *trial) inject(what string, apply func(*daemon) error, daemons ...*daemon) {
	for _, d := range daemons {
		t.do(func() error {
			t.strikes = append(t.strikes, t.note(what, d))
			return apply(d)
		})
	}
}

func (t *trial) freeze(d *daemon) error { return t.signal(d, syscall.SIGSTOP) }
func (t *trial) thaw(d *daemon) error   { return t.signal(d, syscall.SIGCONT) }

// criterion runs a step that the report lists as an assertion.
func (t *trial) criterion(name string, check func() error) {
	t.do(func() error {
		if err := check(); err != nil {
			return fmt.Errorf("expected that %s: %w", name, err)
		}
		t.met = append(t.met, scenarios.AssertionMade{Name: name, Holds: true})
		return nil
	})
}

func (t *trial) await(name string, holds func() bool) {
	t.criterion(name, func() error { return until(t.ctx, roundLimit, "waiting", holds) })
}

func (t *trial) never(name string, happened func() bool) {
	t.criterion(name, func() error {
		if happened() {
			return errors.New("the logs show otherwise")
		}
		return nil
	})
}

func (t *trial) clientsSucceed(name string) {
	t.criterion(name, func() error { return t.journals.succeeding(t.ctx) })
}

func (t *trial) events() (events []event.Event) {
	t.do(func() (err error) {
		events, err = t.readEvents()
		return err
	})
	return events
}

// logged is the condition that a matching event was logged since the fault.
func (t *trial) logged(match func(event.Event) bool) func() bool {
	return func() bool {
		return slices.ContainsFunc(t.events(), func(e event.Event) bool { return e.At > t.strikes[0].at && match(e) })
	}
}

// setSize is the condition that the committed SyncStateSet has n members.
func (t *trial) setSize(n int) func() bool {
	return func() bool {
		var newest event.Event
		for _, e := range t.events() {
			if (isElection(e) || e.Kind == event.SetAltered) && e.SetEpoch > newest.SetEpoch {
				newest = e
			}
		}
		return len(newest.Set) == n
	}
}

// sendEnds is the condition that a send which begins from now on has ended with the status.
func (t *trial) sendEnds(status checker.Status) func() bool {
	from := time.Now()
	return func() bool {
		t.do(t.journals.update)
		return t.journals.ended[status].After(from)
	}
}

func isElection(e event.Event) bool { return e.Kind == event.Elected }
func isLeader(e event.Event) bool   { return e.Kind == event.LeaderChanged && e.Broker > 0 }
