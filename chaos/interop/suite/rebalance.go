package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"lockstep/chaos/interop/peer"
)

// The members of each client's consumer group.
const (
	leaver = "leaver" // stops just after the fault
	stayer = "stayer" // keeps one queue through the fault, and gains the other
	joiner = "joiner" // takes a queue from the stayer at the end
)

const (
	// With two queues, a member that joins gets one. See startConsumers for why the Go client needs that.
	rebalanceQueues = 2
	rebalanceGroup  = "members"
)

// rebalanceRun takes consumer groups through one fault of one cluster. Each client runs twice:
// direct and behind a proxy. "lockstep send" writes the messages, because it finds a new master
// before the direct consumers do.
type rebalanceRun struct {
	suite
	*deployment
	ledgers map[*client]*ledger
}

// ledger is what the surviving log holds for one consumer group.
type ledger struct {
	batches     int
	sent        history
	commits     map[int]int64 // by queue, before the fault
	committedAt time.Time
}

func runRebalances(ctx context.Context, o options) error {
	var errs []error
	for name := range strings.SplitSeq(o.rebalance, ",") {
		own := o
		own.data = filepath.Join(o.data, name)
		fault, known := rebalanceFaults[name]
		if !known {
			return fmt.Errorf("--rebalance %s: write replacement or promotion", name)
		}
		if err := fault.run(ctx, own); err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", name, err))
		}
	}
	return errors.Join(errs...)
}

func (f rebalanceFault) run(ctx context.Context, o options) error {
	ctx, abort := context.WithCancelCause(ctx)
	defer abort(nil)
	r := &rebalanceRun{deployment: &deployment{options: o, abort: abort, groups: 1}, ledgers: map[*client]*ledger{}}
	defer r.stop()
	if err := f.start(r, ctx); err != nil {
		return err
	}
	proxy := &front{options: o, namesrv: r.namesrv}
	defer proxy.stop()
	if err := proxy.start(ctx, false); err != nil {
		return err
	}
	for path, namesrv := range map[string]string{"direct": r.namesrv, "proxy": proxy.addr()} {
		own := o
		own.data = filepath.Join(o.data, path)
		if err := os.Mkdir(own.data, 0o750); err != nil {
			return err
		}
		for name := range strings.FieldsSeq(o.clients) {
			c, err := startClient(own, name, namesrv, abort)
			if err != nil {
				return fmt.Errorf("start %s: %w", name, err)
			}
			defer c.stop(syscall.SIGKILL)
			c.name += "-" + path
			r.clients = append(r.clients, c)
			r.ledgers[c] = &ledger{}
		}
	}
	return runSteps(ctx, []step{
		{name: "each group has a member", run: r.each(r.startGroup)},
		{name: "a second member takes a queue", run: r.each(func(ctx context.Context, c *client) error { return r.join(ctx, c, stayer) })},
		{name: "the groups commit", run: r.each(r.noteCommits)},
		{name: "every replica has the commits", run: r.replicateCommits},
		{name: f.name, run: func(ctx context.Context) error { return f.inject(r, ctx) }},
		{name: "members leave and join without a skip or a rewind", run: r.each(r.changeMembers)},
	})
}

func startMember(c *client, member string) error {
	return c.tell(peer.Command{Op: peer.Consume, Actor: member, Instance: member, Group: c.own(rebalanceGroup), Defaults: true})
}

func (r *rebalanceRun) startGroup(ctx context.Context, c *client) error {
	if _, err := r.tool(ctx, "admin", "topic", "create", c.own("topic"), "--queues", strconv.Itoa(rebalanceQueues)); err != nil {
		return err
	}
	if err := errors.Join(r.sendSurviving(ctx, c, 1), startMember(c, leaver)); err != nil {
		return err
	}
	return awaitMembers(ctx, c, r.ledgers[c].sent)
}

// send writes n messages with new keys.
func (r *rebalanceRun) send(ctx context.Context, c *client, n int) (sent history, err error) {
	l := r.ledgers[c]
	l.batches++
	args := []string{"send", "--topic", c.own("topic")}
	for i := range n {
		key := fmt.Sprintf("%d.%d", l.batches, i)
		args = append(args, key)
		sent = append(sent, peer.Event{Key: key})
	}
	_, err = r.tool(ctx, args...)
	return sent, err
}

// sendSurviving writes n messages that the fault does not lose.
func (r *rebalanceRun) sendSurviving(ctx context.Context, c *client, n int) error {
	sent, err := r.send(ctx, c, n)
	r.ledgers[c].sent = append(r.ledgers[c].sent, sent...)
	return err
}

func awaitMembers(ctx context.Context, c *client, sent history) error {
	return c.await(ctx, func(h history) error { return h.nothingLost(sent, leaver, stayer, joiner) })
}

// join starts a member, and sends messages until it has consumed one.
func (r *rebalanceRun) join(ctx context.Context, c *client, member string) error {
	if err := startMember(c, member); err != nil {
		return err
	}
	return await(ctx, func() error {
		if err := r.sendSurviving(ctx, c, stepMessages); err != nil {
			r.abort(err)
			return err
		}
		err := awaitMembers(ctx, c, r.ledgers[c].sent)
		return errors.Join(err, c.history.atLeast(1, peer.Consumed, member))
	})
}

// noteCommits waits until the group has committed the end of each queue. It sends first,
// so that these commits follow the repeats of the last rebalance.
func (r *rebalanceRun) noteCommits(ctx context.Context, c *client) error {
	if err := r.sendSurviving(ctx, c, stepMessages); err != nil {
		return err
	}
	l := r.ledgers[c]
	return await(ctx, func() error {
		out, err := r.tool(ctx, "admin", "offset", "show", c.own(rebalanceGroup), c.own("topic"), "--json")
		if err != nil {
			return err
		}
		var queues []struct {
			Queue             int
			Offset, EndOffset int64
		}
		if err := json.Unmarshal(out, &queues); err != nil {
			return err
		}
		l.commits = map[int]int64{}
		l.committedAt = time.Now()
		for _, q := range queues {
			if q.Offset > 0 && q.Offset == q.EndOffset {
				l.commits[q.Queue] = q.Offset
			}
		}
		if len(l.commits) != rebalanceQueues {
			return fmt.Errorf("the group has not committed the end of every queue: %+v", queues)
		}
		return nil
	})
}

// replicateCommits makes a commit of its own. The master answers it once all earlier commits are in its log.
func (r *rebalanceRun) replicateCommits(ctx context.Context) error {
	if _, err := r.tool(ctx, "consume", "--topic", r.clients[0].own("topic"), "--group", "marker", "--count", "1"); err != nil {
		return err
	}
	return await(ctx, r.logsEndAlike)
}

// changeMembers rebalances the group twice, and judges all that it has consumed since its commits.
func (r *rebalanceRun) changeMembers(ctx context.Context, c *client) error {
	// The queues grow past the end of a lost tail, so that a position from there is valid again.
	if err := errors.Join(r.sendSurviving(ctx, c, 3*stepMessages), c.stopActor(ctx, leaver), r.sendSurviving(ctx, c, stepMessages)); err != nil {
		return err
	}
	l := r.ledgers[c]
	err := awaitMembers(ctx, c, l.sent)
	if err == nil {
		err = r.join(ctx, c, joiner)
	}
	return errors.Join(err, c.history.since(l.committedAt).noRewind(l.commits))
}
