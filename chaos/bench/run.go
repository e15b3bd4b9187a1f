package bench

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"lockstep/chaos"
	"lockstep/chaos/internal/remoting"
	"lockstep/chaos/internal/rig"
	"lockstep/node/wire"
)

// aim is one load and what is wanted of it.
type aim struct {
	load      Load
	perSecond float64
	p99       float64 // milliseconds, under SYNC_FLUSH; 0 is no aim
}

// aims are the loads in the order they are run: producers that wait for their
// answer over few and many connections, and eight connections that keep 64 sends
// under way each.
var aims = []aim{
	{Load{"64-over-4", 4, 16}, 15_000, 30},
	{Load{"64-over-64", 64, 1}, 8_000, 0},
	{Load{"16-over-1", 1, 16}, 8_000, 0},
	{Load{"1-over-1", 1, 1}, 1_000, 0},
	{Load{"pipelined-8x64", 8, 64}, 45_000, 0},
}

const (
	syncFlush  = "SYNC_FLUSH"
	asyncFlush = "ASYNC_FLUSH"
	// segment is the commit log file size of the daemons.
	segment = 256 << 20
	// heartbeat is long: a busy machine must not start elections.
	heartbeat = 15 * time.Second
	startWait = 60 * time.Second
	settle    = 3 * time.Second // idle time before memory is read
)

func sendName(flush, load string) string {
	if flush == asyncFlush {
		return "async." + load
	}
	return "sync." + load
}

// processNames are the rows that need the daemons.
func processNames() []string {
	return slices.Concat(loadNames(), failoverNames(), timerNames(), []string{indexLookupName, indexGrowthName, indexSendsName}, Topics.Names(), Connections.Names(), flatNames())
}

// loadNames are the rows of a cluster without faults.
func loadNames() []string {
	out := []string{idleName("namesrv"), idleName("controller"), idleName("broker"), sessionsName, logName}
	for _, flush := range []string{syncFlush, asyncFlush} {
		for _, a := range aims {
			out = append(out, sendName(flush, a.load.Name))
			if flush == syncFlush && a.p99 > 0 {
				out = append(out, sendName(flush, a.load.Name)+".p99")
			}
		}
	}
	return append(out, proxyName, secureName, dledgerName)
}

// processes starts the daemons and the baseline and measures every wanted row.
func (o Options) processes(ctx context.Context) error {
	for _, flush := range []string{syncFlush, asyncFlush} {
		wanted := false
		for _, n := range loadNames() {
			wanted = wanted || o.Wanted(n) && n != dledgerName && n != secureName && strings.HasPrefix(n, "async.") == (flush == asyncFlush)
		}
		if !wanted {
			continue
		}
		if err := o.under(ctx, flush); err != nil {
			return fmt.Errorf("%s: %w", flush, err)
		}
	}
	if err := o.failovers(ctx); err != nil {
		return fmt.Errorf("failover: %w", err)
	}
	if err := o.timers(ctx); err != nil {
		return fmt.Errorf("timers: %w", err)
	}
	if o.Wanted(secureName) {
		if err := o.compareSecurity(ctx); err != nil {
			return fmt.Errorf("%s: %w", secureName, err)
		}
	}
	if err := o.keyIndex(ctx); err != nil {
		return fmt.Errorf("key index: %w", err)
	}
	if err := o.scale(ctx, Topics, scaleTopics, (*running).useTopics); err != nil {
		return err
	}
	if err := o.scale(ctx, Connections, possibleConnections(), (*running).useConnections); err != nil {
		return err
	}
	if err := o.largeClusters(ctx); err != nil {
		return err
	}
	if o.Wanted(dledgerName) {
		return o.compareModes(ctx)
	}
	return nil
}

// under measures with one flush mode.
func (o Options) under(ctx context.Context, flush string) (err error) {
	dir := filepath.Join(o.Data, strings.ToLower(flush))
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	base, err := startServers(ctx, dir)
	if err != nil {
		return fmt.Errorf("the baseline: %w", err)
	}
	defer func() { err = errors.Join(err, base.stop()) }()
	cluster := chaos.Options{Data: filepath.Join(dir, "cluster"), Flush: flush, Segment: segment, Heartbeat: heartbeat}
	return o.onCluster(ctx, rig.Options{Options: cluster}, func(r *running) error {
		r.base, r.flush = base, flush
		if flush == syncFlush {
			if err := r.memory(ctx); err != nil {
				return err
			}
		}
		if flush == syncFlush && o.Wanted(proxyName) {
			if err := r.proxyCost(ctx); err != nil {
				return err
			}
		}
		return r.sends(ctx)
	})
}

// running is a cluster under measurement.
type running struct {
	Options
	*rig.Rig
	base  *servers
	flush string
}

// onCluster measures on a new cluster that has the topic.
func (o Options) onCluster(ctx context.Context, cluster rig.Options, measure func(*running) error) error {
	cluster.Bin, cluster.Log, cluster.Patience = o.Bin, o.Log, startWait
	return rig.Run(ctx, cluster, func(r *rig.Rig) error {
		if err := call(ctx, r.Master.Addr, remoting.Topic(topic).CreateQueues(queues)); err != nil {
			return err
		}
		return measure(&running{Options: o, Rig: r})
	})
}

// call sends one request on a connection of its own and wants a success.
func call(ctx context.Context, addr string, f wire.Frame) error {
	_, err := remoting.Call(ctx, addr, f)
	return err
}
