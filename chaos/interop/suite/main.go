// Command suite runs stock clients against "lockstep up" and judges what they saw.
// Arguments after "--" go to "lockstep up". The script ../run builds and starts it.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"time"
)

type options struct {
	bin, data, clients string
	conf               string
	layouts            bool
	gaps               bool
	short              bool
	up                 []string
}

// suite is one cluster and the clients that use it at the same time.
type suite struct {
	cluster cluster
	clients []*client
}

// step is a part of a scenario. It ends on a condition, never after a fixed time.
type step struct {
	name string
	run  func(context.Context) error
	skip bool
}

func main() {
	var o options
	flag.StringVar(&o.bin, "bin", "", "folder with lockstep and the built peers")
	flag.StringVar(&o.data, "data", "", "empty folder for stores, events and logs")
	flag.StringVar(&o.clients, "clients", "", "names of the peers, separated by spaces")
	flag.BoolVar(&o.short, "short", false, "kill the master early, and leave out the orderly hand-over")
	flag.BoolVar(&o.layouts, "layouts", false, "run RocketMQ's five sample layouts instead of lockstep up")
	flag.StringVar(&o.conf, "conf", "", "with --layouts: absolute path of a RocketMQ distribution's conf folder, whose files are used")
	flag.BoolVar(&o.gaps, "gaps", false, "only measure the outage of a plain producer and consumer")
	flag.Parse()
	o.up = flag.Args()
	if err := run(o); err != nil {
		fmt.Fprintln(os.Stderr, "FAIL ", err)
		os.Exit(1)
	}
}

func run(o options) (err error) {
	if o.bin == "" || o.data == "" || strings.TrimSpace(o.clients) == "" {
		return errors.New("--bin, --data and --clients are required; chaos/interop/run sets them")
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if o.layouts {
		return runLayouts(ctx, o)
	}
	ctx, abort := context.WithCancelCause(ctx)
	defer abort(nil)

	var s suite
	up := exec.Command(filepath.Join(o.bin, "lockstep"), append([]string{"up", "--data", filepath.Join(o.data, "cluster")}, o.up...)...)
	if s.cluster.process, err = startProcess(up, filepath.Join(o.data, "up"), abort); err != nil {
		return err
	}
	defer s.cluster.stop(syscall.SIGTERM)
	if err := await(ctx, s.cluster.discover); err != nil {
		return err
	}
	for name := range strings.FieldsSeq(o.clients) {
		c, err := startClient(o, name, s.cluster.namesrv, abort)
		if err != nil {
			return fmt.Errorf("start %s: %w", name, err)
		}
		defer c.stop(syscall.SIGKILL)
		s.clients = append(s.clients, c)
	}
	steps := s.failover(o.short)
	if o.gaps {
		steps = s.gaps()
	}
	for _, step := range steps {
		if step.skip {
			continue
		}
		start := time.Now()
		if err := step.run(ctx); err != nil {
			return fmt.Errorf("%s:\n%w", step.name, err)
		}
		fmt.Printf("PASS  %s (%.0f s)\n", step.name, time.Since(start).Seconds())
	}
	return context.Cause(ctx)
}

// each runs do for all clients in parallel.
func (s *suite) each(do func(context.Context, *client) error) func(context.Context) error {
	return func(ctx context.Context) error {
		errs := make([]error, len(s.clients))
		var wg sync.WaitGroup
		for i, c := range s.clients {
			wg.Go(func() {
				if err := do(ctx, c); err != nil {
					errs[i] = fmt.Errorf("%s: %w", c.name, err)
				}
			})
		}
		wg.Wait()
		return errors.Join(errs...)
	}
}
