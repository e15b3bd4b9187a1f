// Command benchpeers measures RocketMQ, NATS JetStream and Lockstep in turn under the same loads,
// and prints the medians of whole runs. See docs/performance.md.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"log"
	"os"
	"os/signal"
	"regexp"
	"time"

	"lockstep/chaos/interop/javamq"
)

type options struct {
	lockstep, sdkLoad, nats string
	only, systems           string
	chart, samples          string
	runs, backlog, cold     int
	warmup, duration        time.Duration
}

func main() {
	var o options
	flag.StringVar(&o.lockstep, "lockstep", "lockstep", "the lockstep `BINARY`")
	flag.StringVar(&o.sdkLoad, "sdk-load", "", "the `BINARY` of sdk/load; without it the gRPC rows are left out")
	flag.StringVar(&o.nats, "nats-server", "", "the `BINARY` of nats-server; without it NATS is left out")
	flag.StringVar(&o.only, "only", "", "measure one protocol: remoting (with NATS) or grpc")
	flag.StringVar(&o.systems, "systems", "", "measure the systems whose names match `REGEXP`: "+systemNames())
	flag.StringVar(&o.chart, "chart", "", "write an SVG chart to `FILE`")
	flag.StringVar(&o.samples, "samples", "", "add the measurements to those in the JSON `FILE`, and report on all of them")
	flag.IntVar(&o.runs, "runs", 3, "whole runs; each starts every system on empty folders")
	flag.IntVar(&o.backlog, "backlog", 250_000, "messages in the cached backlog")
	flag.IntVar(&o.cold, "cold", 250_000, "messages in the cold backlog; 0 leaves its row out, which saves RocketMQ a restart")
	flag.DurationVar(&o.warmup, "warmup", 150*time.Second, "load before a JVM is measured; other daemons get 4 % of it")
	flag.DurationVar(&o.duration, "duration", 3*time.Second, "length of one measurement")
	flag.Parse()
	if err := compare(o); err != nil {
		log.Fatal(err)
	}
}

// selected checks the options and returns the systems that they name.
func (o options) selected() (list []system, err error) {
	if o.backlog < 1 || o.cold < 0 || o.runs < 0 || o.runs == 0 && o.samples == "" {
		return nil, errors.New("--cold must be at least 0, --backlog at least 1, and --runs too unless --samples is given")
	}
	if o.only != "" && o.only != "remoting" && (o.only != "grpc" || o.sdkLoad == "") {
		return nil, errors.New("--only is remoting, or grpc together with --sdk-load")
	}
	wanted, err := regexp.Compile(o.systems)
	if err != nil {
		return nil, fmt.Errorf("--systems: %w", err)
	}
	for _, s := range systems {
		missing := s.product == natsProduct && o.nats == "" || s.grpc && o.sdkLoad == ""
		if wanted.MatchString(string(s.name)) && !missing && (o.only == "" || s.grpc == (o.only == "grpc")) {
			list = append(list, s)
		}
	}
	if len(list) == 0 {
		return nil, errors.New("--systems and --only select none of " + systemNames())
	}
	return list, nil
}

// compare goes on when a system fails, so that one failure does not cost the whole table.
func compare(o options) error {
	list, err := o.selected()
	if err != nil {
		return err
	}
	all, err := loadSamples(o.samples)
	if err != nil {
		return err
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	if _, err := javamq.Classpath(ctx); err != nil {
		return err
	}
	if err := javamq.Isolate(); err != nil {
		return err
	}
	var failures error
	for i := 0; i < o.runs*len(list) && ctx.Err() == nil; i++ {
		s := list[i%len(list)]
		log.Printf("run %d of %d: %s", 1+i/len(list), o.runs, s.name)
		values, err := measure(ctx, o, s)
		if err == nil {
			all.add(s.name, values)
			err = all.save(o.samples)
		}
		if err != nil {
			log.Printf("%s failed: %v", s.name, err)
			failures = errors.Join(failures, fmt.Errorf("measure %s: %w", s.name, err))
		}
	}
	fmt.Print(all.tables())
	if o.chart == "" {
		return failures
	}
	return errors.Join(failures, os.WriteFile(o.chart, all.chart(), 0o644))
}
