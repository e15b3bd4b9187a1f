package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"os"
	"os/exec"
	"strings"
	"sync"

	"lockstep/chaos/interop/javamq"
	"lockstep/chaos/interop/twin"
)

// brokerGroup is a cluster of RocketMQ or Lockstep. "lockstep bench" is its generator.
type brokerGroup struct {
	members   twin.Group
	master    *twin.Member
	starter   twin.Starter
	generator string
	dir       string
}

func newBrokerGroup(o options, s system, dir string) *brokerGroup {
	g := &brokerGroup{members: twin.New(dir, s.settings...), starter: twin.RocketMQ("-XX:+UseG1GC", "-Xmx2g"), generator: o.lockstep, dir: dir}
	if s.product == lockstepProduct {
		g.starter = twin.Lockstep(o.lockstep, os.Stderr, "--log-level", "error")
	}
	return g
}

func (g *brokerGroup) start(ctx context.Context) (err error) {
	if g.master, err = g.members.Start(ctx, g.starter); err != nil {
		return err
	}
	return twin.Eventually(ctx, func() error { // the master registers its route
		_, err := g.run(ctx, "send --producers 1 --count 1 --duration 2s")
		return err
	})
}

// stop shuts the brokers down cleanly.
func (g *brokerGroup) stop() error {
	brokers := g.members[len(g.members)-twin.Replicas:]
	errs := make([]error, len(brokers))
	var stopping sync.WaitGroup
	for i, m := range brokers {
		stopping.Go(func() { errs[i] = m.Stop() })
	}
	stopping.Wait()
	return errors.Join(errs...)
}

func (g *brokerGroup) kill() {
	for _, m := range g.members {
		m.Kill()
	}
}

func (g *brokerGroup) pids() (pids []int) {
	for _, m := range g.members {
		if m.Daemon != nil {
			pids = append(pids, m.Pid())
		}
	}
	return pids
}

func (g *brokerGroup) send(ctx context.Context, l load) (result, error) {
	return g.run(ctx, fmt.Sprintf("send --topic %s --queues %d --producers %d --inflight %d --batch %d --size %d --count %d --duration %v",
		l.topic, queues, l.producers, l.inflight, l.batch, l.size, l.count, l.duration))
}

func (g *brokerGroup) read(ctx context.Context, topic string) (result, error) {
	return g.run(ctx, fmt.Sprintf("read --topic %s --duration %v", topic, noLimit))
}

func (g *brokerGroup) run(ctx context.Context, args string) (result, error) {
	return g.begin(ctx, args)(false)
}

// running waits for a generator's result, after an interrupt if asked.
type running func(interrupt bool) (result, error)

func (g *brokerGroup) begin(ctx context.Context, args string) running {
	return g.launch(ctx, g.generator, strings.Fields("bench "+args+" --json --namesrv "+javamq.NameServerAddr)...)
}

func (g *brokerGroup) launch(ctx context.Context, generator string, args ...string) running {
	var out bytes.Buffer
	cmd := exec.CommandContext(ctx, generator, args...)
	cmd.Stdout, cmd.Stderr, cmd.Env = &out, os.Stderr, append(os.Environ(), "rocketmq.client.logRoot="+g.dir)
	startErr := cmd.Start()
	return func(interrupt bool) (r result, err error) {
		if startErr != nil {
			return r, startErr
		}
		if interrupt {
			err = cmd.Process.Signal(os.Interrupt)
		}
		err = errors.Join(err, cmd.Wait(), json.Unmarshal(out.Bytes(), &r))
		log.Printf("%s: %s", args, &out)
		return r, err
	}
}
