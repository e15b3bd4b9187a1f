// Package benchcmd is "lockstep bench", a load generator for any RocketMQ-compatible cluster.
package benchcmd

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"time"

	"github.com/spf13/cobra"

	"lockstep/cmd/lockstep/internal/remoting"
)

// options are the flags of all workloads.
type options struct {
	remoting.Client
	topic, group                                string
	queues, producers, size, rate, count, batch int
	perSend, inflight                           int
	duration, warmup                            time.Duration
	repeat, json                                bool
}

// workload runs until ctx ends or its work is done.
type workload func(ctx context.Context, o *options) (*meter, error)

// New returns the command. wrap gives each subcommand's errors their exit code.
func New(wrap func(*cobra.Command) *cobra.Command) *cobra.Command {
	root := &cobra.Command{Use: "bench", Short: "Measure any RocketMQ-compatible cluster", Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error { return c.Help() },
		Long: `Measure any RocketMQ-compatible cluster with the requests that stock clients send.

Each producer has its own connection and, without --inflight, waits for each answer. After
an error it asks for the route again, so "longest gap" measures a failover. Ctrl-C ends a run
and prints its result. The topic and its messages stay. The exit code is 1 if nothing succeeded.`}
	for _, c := range []*cobra.Command{
		sending("send", "Measure the rate and latency of acknowledged sends", runSend, 0),
		sending("latency", "Measure the time from send to consumer, at a fixed rate", runLatency, 1000),
		reading(),
	} {
		root.AddCommand(wrap(c))
	}
	return root
}

func sending(use, short string, w workload, rate int) *cobra.Command {
	c, o := command(use, short, w)
	c.Flags().IntVar(&o.queues, "queues", o.queues, "queues in each broker group, if the topic is new")
	c.Flags().IntVar(&o.producers, "producers", o.producers, "producers")
	c.Flags().IntVar(&o.size, "size", o.size, "`BYTES` of a message body")
	c.Flags().IntVar(&o.perSend, "batch", o.perSend, "messages in one send")
	c.Flags().IntVar(&o.inflight, "inflight", o.inflight, "sends that a producer makes before it waits for an answer")
	c.Flags().IntVar(&o.rate, "rate", rate, "messages a second in all; 0 is unlimited. A late send counts from when it was due")
	c.Flags().DurationVar(&o.warmup, "warmup", 0, "unmeasured time before --duration")
	c.Flags().IntVar(&o.count, "count", 0, "end after this many messages, warm-up included; --duration then applies only if given")
	return c
}

func reading() *cobra.Command {
	c, o := command("read", "Read a topic's backlog, with one connection for each queue; commits no offset", runRead)
	c.Flags().IntVar(&o.batch, "batch", o.batch, "messages that one pull asks for")
	c.Flags().BoolVar(&o.repeat, "repeat", false, "start again at the end of the backlog, until --duration is over")
	return c
}

func command(use, short string, w workload) (*cobra.Command, *options) {
	o := &options{queues: 8, producers: 16, size: 1024, batch: 32, perSend: 1, inflight: 1}
	c := &cobra.Command{Use: use, Short: short, Args: cobra.NoArgs, RunE: func(c *cobra.Command, _ []string) error {
		if o.count > 0 && !c.Flags().Changed("duration") {
			o.duration = maxDuration
		}
		if err := o.check(); err != nil {
			return err
		}
		ctx, stop := signal.NotifyContext(c.Context(), os.Interrupt)
		defer stop()
		m, err := w(ctx, o)
		if err != nil {
			return err
		}
		r := m.result(time.Now())
		if r.Messages == 0 {
			err = errors.New("no message was measured: see the first error, or run for longer")
		}
		return errors.Join(r.print(c.OutOrStdout(), o.json), err, m.stalled(time.Now()))
	}}
	o.Flags(c.Flags(), 10*time.Second)
	c.Flags().StringVarP(&o.topic, "topic", "t", "LockstepBench", "`TOPIC`")
	c.Flags().StringVar(&o.group, "group", "LockstepBench", "producer and consumer `GROUP`")
	c.Flags().DurationVar(&o.duration, "duration", 10*time.Second, "how long to measure")
	c.Flags().BoolVar(&o.json, "json", false, "print JSON")
	return c, o
}

const maxDuration = 30 * 24 * time.Hour

func (o *options) check() error {
	for _, f := range []struct {
		name             string
		value, low, high int
	}{
		{"queues", o.queues, 1, 1024}, {"producers", o.producers, 1, 20_000}, {"size", o.size, stampBytes, 4 << 20},
		{"rate", o.rate, 0, 10_000_000}, {"count", o.count, 0, 2_000_000_000}, {"batch", o.batch, 1, 1024},
		{"batch", o.perSend, 1, 1024}, {"inflight", o.inflight, 1, 1024},
	} {
		if f.value < f.low || f.value > f.high {
			return remoting.UsageError(fmt.Sprintf("--%s %d: use %d to %d", f.name, f.value, f.low, f.high))
		}
	}
	switch {
	case o.perSend > 1 && o.perSend*(o.size+batchEntryBytes) > 4<<20:
		return remoting.UsageError("a batch of --batch messages of --size bytes is above 4 MiB: lower one of them")
	case o.producers*o.perSend*o.size > 1<<30:
		return remoting.UsageError("--producers times --batch times --size is above 1 GiB: lower one of them")
	case o.inflight > 1 && o.rate > 0:
		return remoting.UsageError("--inflight needs --rate 0: at a fixed rate, raise --producers instead")
	case min(o.duration, o.Timeout) <= 0 || o.warmup < 0 || max(o.duration, o.warmup) > maxDuration:
		return remoting.UsageError("--duration and --timeout must be above 0, and --duration and --warmup from 0 to 720h")
	}
	return nil
}

// pause waits for d and reports whether the run goes on.
func pause(ctx context.Context, d time.Duration) bool {
	select {
	case <-ctx.Done():
		return false
	case <-time.After(d):
		return true
	}
}
