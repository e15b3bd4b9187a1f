package main

import (
	"context"
	_ "embed" // for the Java clients
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"lockstep/chaos/interop/javamq"
	"lockstep/chaos/interop/sdk"
	"lockstep/chaos/interop/twin"
)

//go:embed Features.java
var featuresSource []byte

// feature is a job of Features.java. It is measured through each of its interfaces, at two sizes.
// All jobs share a store. A query by key costs what the whole store makes it cost, so it has one size here, and "drill bench" compares two.
type feature struct {
	job, title string
	interfaces []string
	size       int // the usual one
	unit       string
}

func (f feature) sizes() []int {
	if f.job == "key" {
		return []int{f.size}
	}
	return []int{f.size, 10 * f.size}
}

var everyInterface = []string{"direct", "proxy", "gRPC"}

var features = []feature{
	{"commit", "Awaited commits", everyInterface[:2], 1, "at once"},
	{"reset", "Queues reset", everyInterface[:1], 16, "queues"},
	{"key", "Queries by key", everyInterface[:1], 20_000, "messages"},
	{"sql", "SQL92 filter", everyInterface, 8_000, "messages"},
	{"tag", "Tag filter", everyInterface, 8_000, "messages"},
	{"receive", "FIFO receives", everyInterface, 20_000, "messages"},
	{"send", "FIFO sends", everyInterface, 8, "at once"},
}

// leastFeatureTurn keeps a warm-up from spending most of its time on starting consumers.
const leastFeatureTurn = 500 * time.Millisecond

func featureWorkloads() (all []workload) {
	for _, f := range features {
		for _, via := range f.interfaces {
			for _, size := range f.sizes() {
				name := row(fmt.Sprintf("%s, %s, %s %s", f.title, via, strings.TrimSuffix(number(float64(size)), ".0"), f.unit))
				all = append(all, workload{name: name, applies: hasBrokers, run: func(ctx context.Context, c cluster, t turn) (figures, error) {
					r, used, err := c.(*brokerGroup).featureTurn(ctx, fmt.Sprint(f.job, " ", via, " ", size), max(t.duration, leastFeatureTurn))
					return figures{name: r.PerSecond, cpuOf(name): used.microsPer(r.Messages)}, err
				}})
			}
		}
	}
	return all
}

func cpuOf(rate row) row { return rate + ", CPU µs" }

// javaClasspath has both stock clients. The SDK comes first, because the daemons have other classes of the same names.
func javaClasspath(ctx context.Context) (string, error) {
	grpc, grpcErr := javamq.Release(sdk.JavaVersion).ClasspathOf(ctx, sdk.JavaProject)
	remoting, err := javamq.Classpath(ctx)
	return grpc + ":" + remoting, errors.Join(grpcErr, err)
}

func (g *brokerGroup) startFeatures(ctx context.Context) error {
	source := filepath.Join(g.dir, "Features.java")
	jars, jarsErr := javaClasspath(ctx)
	master, masterErr := twin.MasterOf(g.controller(), twin.Replicas)
	if err := errors.Join(jarsErr, masterErr, os.WriteFile(source, featuresSource, 0o600)); err != nil {
		return err
	}
	namesrv, proxy := g.remotingAddrs()
	cmd := exec.Command("java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xms1g", "-Xmx1g", "-Duser.home="+g.dir, "-Drocketmq.log.level=ERROR",
		source, master, namesrv, proxy, g.endpoint()) // it outlives a turn, and ends with its input
	cmd.Stderr, cmd.Env = os.Stderr, append(os.Environ(), "CLASSPATH="+jars)
	return g.startSDK(cmd)
}

// featureTurn meters a turn without its preparation, and without a JVM's background threads.
func (g *brokerGroup) featureTurn(ctx context.Context, job string, d time.Duration) (r result, used usage, err error) {
	if g.sdk == nil {
		if err := g.startFeatures(ctx); err != nil {
			return r, used, err
		}
	}
	if _, err := g.askSDK(ctx, job); err != nil {
		return r, used, err
	}
	background := backgroundThreads(g.pids())
	before, beforeErr := threadTime(background)
	r, used, err = metered(g.pids(), 0, func() (result, error) { return g.askSDK(ctx, d.Milliseconds()) })
	after, afterErr := threadTime(background)
	used.cpu -= after - before
	return r, used, errors.Join(err, beforeErr, afterErr)
}

// featureTable has a line for each workload, with its CPU time beside its rate.
func (s samples) featureTable() table {
	p := featuresPart
	q := p.ratios[0]
	t := table{name: string(p.name), head: []string{p.title, "RocketMQ", "Lockstep", q.title, "RocketMQ, CPU µs", "Lockstep, CPU µs"}}
	for _, w := range p.workloads {
		if v, known := s.ratio(q, w.name); known {
			t.lines = append(t.lines, []string{string(w.name), cell(s.series(q.over, w.name)), cell(s.series(q.of, w.name)), ratioText(v),
				number(s.series(q.over, cpuOf(w.name)).median()), number(s.series(q.of, cpuOf(w.name)).median())})
		}
	}
	return t
}
