package main

import (
	"cmp"
	"context"
	"encoding/json/v2"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"lockstep/chaos/interop/driver"
	"lockstep/chaos/interop/javamq"
	"lockstep/checker"
)

type options struct {
	bin, data, clients  string
	series, cells, page string
	play                string
	seed                uint64
	pairs               int
}

func main() {
	var o options
	flag.StringVar(&o.bin, "bin", "", "the `folder` with lockstep and the drivers")
	flag.StringVar(&o.data, "data", "", "the `folder` for ledgers, logs and stores; an interrupted run goes on in it")
	flag.StringVar(&o.clients, "clients", "", "the `clients` that were built, separated by spaces")
	flag.StringVar(&o.series, "events", "", "a `list` such as kill,job+outage (default: each event, and the fixed pairs)")
	flag.StringVar(&o.cells, "cells", "", "a regular `expression` for cells' names or their first parts, such as go-2.1.2/direct/push")
	flag.Uint64Var(&o.seed, "seed", 1, "draws the pairs")
	flag.IntVar(&o.pairs, "pairs", 0, "play `N` drawn pairs of events in place of the default")
	flag.StringVar(&o.page, "page", "", "write the results as a page to this `file`")
	flag.StringVar(&o.play, "play", "", "play one `series` in this process")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	run := o.playAll
	if o.play != "" {
		run = o.playOne
	}
	err := run(ctx)
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "matrix:", err)
		os.Exit(1)
	}
}

// choose lists the cells that the options ask for.
func (o options) choose(name string) (series, []*cell, error) {
	events, err := parseSeries(name)
	if err != nil {
		return nil, nil, err
	}
	pattern, err := regexp.Compile("^(" + cmp.Or(o.cells, ".*") + ")(/|$)")
	if err != nil {
		return nil, nil, fmt.Errorf("--cells: %w", err)
	}
	built := slices.DeleteFunc(slices.Clone(driver.Clients), func(c driver.Client) bool { return !slices.Contains(strings.Fields(o.clients), string(c)) })
	return events, slices.DeleteFunc(allCells(events, built), func(c *cell) bool { return !pattern.MatchString(c.String()) }), nil
}

const resultsFile = "results.json"

func (o options) playOne(ctx context.Context) (err error) {
	if err := javamq.Isolate(); err != nil {
		return err
	}
	s := &stage{options: o}
	if s.events, s.cells, err = o.choose(o.play); err != nil {
		return err
	}
	for _, c := range s.cells {
		c.stage = s
		if c.produces() {
			c.judge.Begin(checker.Interest{Subscriber: theGroup, Topic: c.topic(), Tag: producersTag}, 0)
		}
	}
	results, err := s.run(ctx)
	if err != nil {
		return err
	}
	text, err := json.Marshal(results)
	return errors.Join(err, os.WriteFile(filepath.Join(o.data, resultsFile), text, 0o600))
}

// playInChild plays a series in a process of its own, because each cluster needs its own network.
// It calls idle once the child only waits for missing messages.
func (o options) playInChild(ctx context.Context, name, dir string, idle func()) error {
	self, err := os.Executable()
	if err := errors.Join(err, os.RemoveAll(dir), os.MkdirAll(dir, 0o750)); err != nil {
		return err
	}
	child := exec.CommandContext(ctx, self, "--play", name, "--bin", o.bin, "--data", dir, "--clients", o.clients, "--cells", o.cells)
	child.Stderr, child.Cancel = os.Stderr, func() error { return child.Process.Signal(syscall.SIGTERM) }
	out, err := child.StdoutPipe()
	if err != nil {
		return err
	}
	if err := child.Start(); err != nil {
		return err
	}
	_, err = io.Copy(io.Discard, out)
	idle()
	if err := errors.Join(err, child.Wait()); err != nil {
		return fmt.Errorf("%s: %w; the ledger and the logs are in %s", name, err, dir)
	}
	return nil
}

// resultsOf plays a series, unless its folder has the results of an earlier run.
func (o options) resultsOf(ctx context.Context, name string, idle func()) (results []result, err error) {
	dir := filepath.Join(o.data, name)
	if _, err := os.Stat(filepath.Join(dir, resultsFile)); err != nil {
		if err := o.playInChild(ctx, name, dir, idle); err != nil {
			return nil, err
		}
	}
	text, err := os.ReadFile(filepath.Join(dir, resultsFile))
	if err != nil {
		return nil, err
	}
	return results, json.Unmarshal(text, &results)
}

// names lists the series that have cells.
func (o options) names() (names []string, err error) {
	asked := slices.Concat(singleEvents(), fixedPairs)
	if o.series != "" || o.pairs > 0 {
		asked = slices.Concat(strings.FieldsFunc(o.series, func(r rune) bool { return r == ',' }), drawPairs(o.seed, o.pairs))
	}
	for _, name := range asked {
		_, cells, err := o.choose(name)
		if err != nil {
			return nil, err
		}
		if len(cells) > 0 && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	if len(names) == 0 {
		return nil, fmt.Errorf("no cell of the clients %s matches %q: a name looks like go-2.1.2/direct/push/tags", o.clients, o.cells)
	}
	return names, nil
}

func (o options) playAll(ctx context.Context) error {
	names, err := o.names()
	if err != nil {
		return err
	}
	results, errs := make([][]result, len(names)), make([]error, len(names))
	var busy sync.Mutex // one series at a time sends, because it needs both cores
	var jobs sync.WaitGroup
	for i, name := range names {
		if busy.Lock(); ctx.Err() != nil {
			break
		}
		idle := sync.OnceFunc(busy.Unlock)
		jobs.Go(func() {
			defer idle()
			began := time.Now()
			if results[i], errs[i] = o.resultsOf(ctx, name, idle); errs[i] == nil {
				errs[i] = report(name, results[i], time.Since(began), filepath.Join(o.data, name))
			}
		})
	}
	jobs.Wait()
	all := slices.Concat(results...)
	if o.page != "" {
		errs = append(errs, writePage(o.page, names, all))
	}
	return errors.Join(errs...)
}

// report prints what a series has shown. It fails if a cell has a finding that exceptions.go does not list.
func report(name string, results []result, took time.Duration, dir string) error {
	var lines strings.Builder
	failed, listed, owed := 0, 0, 0
	for _, r := range results {
		owed += r.Owed
		unknown := slices.DeleteFunc(slices.Clone(r.Findings), func(f checker.Finding) bool { return lookUp(r, f) != nil })
		for _, f := range unknown {
			fmt.Fprintf(&lines, "  FAIL %s: %s: %s\n", r.Cell, f.Name, f.Text)
		}
		if len(unknown) > 0 {
			failed++
			fmt.Fprintf(&lines, "       make clients EVENTS=%s CELLS=%s\n", name, r.Cell)
		} else if len(r.Findings) > 0 {
			listed++
		}
	}
	fmt.Printf("%s: %d cells, %d messages owed, %d failed, %d with an exception, %.0f s\n%s", name, len(results), owed, failed, listed, took.Seconds(), &lines)
	if failed > 0 {
		return fmt.Errorf("%s: %d cells failed; the ledger and the logs are in %s", name, failed, dir)
	}
	return nil
}
