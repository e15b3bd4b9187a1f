package simtest

import (
	"slices"
	"strconv"
	"time"

	"lockstep/internal/prng"
	"lockstep/sim"
)

// Fault is a kind of fault that a sweep may draw.
type Fault string

// The kinds.
const (
	Crash         Fault = "crash"      // a process dies; its writes survive
	PowerLoss     Fault = "power-loss" // a host dies; unsynced writes may be lost
	Partition     Fault = "partition"  // both ways or one way
	Pause         Fault = "pause"      // a process stands still
	ClockFaults   Fault = "clock"      // wall clocks differ and jump, and all clocks drift
	SlowDisk      Fault = "slow-disk"  // syncs are slow or hang
	DiskErrors    Fault = "disk-error" // a disk is full or fails
	MessageFaults Fault = "messages"   // single messages are lost, duplicated and overtaken
)

var allFaults = []Fault{Crash, PowerLoss, Partition, Pause, ClockFaults, SlowDisk, DiskErrors, MessageFaults}

// The settings of a plan, beside the world's own.
const (
	durationSetting   = "duration"
	unreliableSetting = "unreliable"
)

const (
	warmUp   = 2 * time.Second // before the first fault
	coolDown = 3 * time.Second // after the last one
	maxSpell = 3 * time.Second // of one fault
)

// cast is what drawing a plan needs of a test.
type cast struct {
	servers, clients []string
	faults           []Fault
	duration         time.Duration
}

// draw makes the plan of a seed. Each uses only some kinds, so that no kind hides another's bugs.
func (c cast) draw(seed uint64) *sim.Plan {
	rnd, allowed := prng.New(prng.Mix(seed)), c.faults
	if allowed == nil {
		allowed = allFaults
	}
	kinds := some(rnd, allowed, 1+rnd.Intn(max(len(allowed), 1)))
	o := sim.DefaultOptions()
	o.DiskSync.Hi *= rnd.Between(1, 20)
	if slices.Contains(kinds, ClockFaults) {
		o.WallOffsetMillis, o.DriftPPM = 5000, 500
	}
	p := &sim.Plan{Drill: "simtest", Seed: seed, Settings: changed(o)}
	p.Set(durationSetting, c.duration.String())
	p.Set(unreliableSetting, strconv.FormatBool(slices.Contains(kinds, MessageFaults)))
	kinds = slices.DeleteFunc(kinds, func(k Fault) bool { return k == MessageFaults || k == Partition && len(c.servers)+len(c.clients) < 2 })
	for at, end := warmUp, warmUp+c.duration; len(kinds) > 0; {
		lasts := millis(rnd, 100*time.Millisecond, maxSpell)
		if at += millis(rnd, 0, 2*time.Second); at >= end {
			break
		}
		f := c.fault(rnd, kinds[rnd.Intn(len(kinds))])
		if f.When.At = int64(at); f.Kind.Lasts() {
			f.For = int64(min(lasts, end-at))
		}
		p.Faults = append(p.Faults, f)
	}
	return p
}

// changed lists the options that are not the defaults.
func changed(o sim.Options) []sim.Setting {
	defaults := sim.DefaultOptions()
	usual := defaults.Settings()
	return slices.DeleteFunc(o.Settings(), func(s sim.Setting) bool { return slices.Contains(usual, s) })
}

func (c cast) fault(rnd *prng.Source, kind Fault) *sim.Fault {
	either := func(a, b *sim.Fault) *sim.Fault { return []*sim.Fault{a, b}[rnd.Intn(2)] }
	nodes := some(rnd, c.servers, []int{1, 1 + rnd.Intn(len(c.servers))}[rnd.Intn(2)])
	switch kind {
	case Crash:
		return &sim.Fault{Kind: sim.CrashExit, Nodes: nodes}
	case PowerLoss:
		return &sim.Fault{Kind: sim.PowerLoss, Nodes: nodes}
	case Pause:
		return &sim.Fault{Kind: sim.Pause, Nodes: nodes}
	case ClockFaults:
		return either(&sim.Fault{Kind: sim.WallStep, Nodes: nodes, Arg: rnd.Between(-60_000, 60_000) | 1},
			&sim.Fault{Kind: sim.ClockDrift, Nodes: nodes, Arg: rnd.Between(-100_000, 100_000) | 1})
	case SlowDisk:
		return either(&sim.Fault{Kind: sim.DiskSlow, Nodes: nodes, Arg: rnd.Between(2, 100)}, &sim.Fault{Kind: sim.DiskStall, Nodes: nodes})
	case DiskErrors:
		return either(&sim.Fault{Kind: sim.DiskFull, Nodes: nodes}, &sim.Fault{Kind: sim.DiskEIO, Nodes: nodes})
	}
	return c.partition(rnd)
}

// partition parts a minority of the servers from the rest. A client is on either side, or reaches both.
func (c cast) partition(rnd *prng.Source) *sim.Fault {
	near := some(rnd, c.servers, 1+rnd.Intn(max(len(c.servers)/2, 1)))
	sides := [][]string{near, slices.DeleteFunc(slices.Clone(c.servers), func(s string) bool { return slices.Contains(near, s) })}
	for _, client := range c.clients {
		if side := rnd.Intn(4); len(sides[1]) == 0 {
			sides[1] = []string{client}
		} else if side < len(sides) {
			sides[side] = append(sides[side], client)
		}
	}
	if rnd.Chance(1, 4) {
		return &sim.Fault{Kind: sim.Cut, Shape: sim.Away, Sides: some(rnd, sides, len(sides))}
	}
	return &sim.Fault{Kind: sim.Cut, Shape: sim.Split, Sides: sides}
}

// some draws up to n of a list, in any order.
func some[T any](rnd *prng.Source, list []T, n int) (out []T) {
	for list = slices.Clone(list); len(out) < n && len(list) > 0; {
		i := rnd.Intn(len(list))
		out = append(out, list[i])
		list = slices.Delete(list, i, i+1)
	}
	return out
}

func millis(rnd *prng.Source, lo, hi time.Duration) time.Duration {
	return time.Duration(rnd.Between(lo.Milliseconds(), hi.Milliseconds())) * time.Millisecond
}
