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
)

// generator is "lockstep bench" with the flags that reach one cluster.
type generator struct {
	binary string
	flags  []string
}

func (g generator) send(ctx context.Context, l load) (result, error) {
	end := g.begin(ctx, fmt.Sprintf("send --topic %s --queues %d --producers %d --inflight %d --batch %d --size %d --count %d --warmup %v --duration %v",
		l.topic, queues, l.producers, l.inflight, l.batch, l.size, l.count, l.ramp, l.duration))
	if l.until != nil {
		<-l.until
	}
	return end(l.until != nil)
}

func (g generator) run(ctx context.Context, args string) (result, error) {
	return g.begin(ctx, args)(false)
}

func (g generator) begin(ctx context.Context, args string) running {
	return launch(exec.CommandContext(ctx, g.binary, append(strings.Fields("bench "+args+" --json"), g.flags...)...))
}

// running waits for a generator's result, after an interrupt if asked.
type running func(interrupt bool) (result, error)

func launch(cmd *exec.Cmd) running {
	var out, complaints bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &complaints
	startErr := cmd.Start()
	return func(interrupt bool) (r result, err error) {
		if startErr != nil {
			return r, startErr
		}
		if interrupt {
			err = cmd.Process.Signal(os.Interrupt)
		}
		if err = errors.Join(err, cmd.Wait()); err != nil {
			return r, fmt.Errorf("%s: %w: %s%s", cmd, err, &out, &complaints)
		}
		err = json.Unmarshal(out.Bytes(), &r)
		if r.Errors > 0 {
			log.Printf("%d requests failed, the first with %q", r.Errors, r.FirstError)
		}
		return r, err
	}
}
