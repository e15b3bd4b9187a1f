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
	RareBranches  Fault = "buggify"    // Env.Buggify returns true now and then
)

// The kinds that few protocols survive. A sweep draws them only if Test.ExtraFaults names them.
// The last three are damage: see Test.ToleratesDamage.
const (
	FailedSync  Fault = "failed-sync"  // a sync fails and drops its pages; later syncs succeed without them, and the power is lost
	ChangedByte Fault = "changed-byte" // a durable byte changes
	BadSector   Fault = "bad-sector"   // 512 durable bytes cannot be read
	EmptyDisk   Fault = "empty-disk"   // a server restarts without its files
)

var (
	allFaults   = []Fault{Crash, PowerLoss, Partition, Pause, ClockFaults, SlowDisk, DiskErrors, MessageFaults, RareBranches}
	extraFaults = []Fault{FailedSync, ChangedByte, BadSector, EmptyDisk}
)

const (
	warmUp   = 2 * time.Second // before the first fault, in most seeds
	coolDown = 3 * time.Second // the shortest last phase
	// A clock's own drift and that of a fault add up to 10 %.
	clockDriftPPM, faultDriftPPM = 500, 99_500
)

// usualShares says how often a seed uses a kind, in percent. Each leaves some out, so that no kind hides another's bugs.
var usualShares = map[Fault]int{Crash: 55, PowerLoss: 55, Partition: 70, Pause: 30, ClockFaults: 35, SlowDisk: 25, DiskErrors: 20, MessageFaults: 60,
	FailedSync: 40, ChangedByte: 30, BadSector: 30, EmptyDisk: 30}

// cast is what drawing a plan needs of a test.
type cast struct {
	servers, clients []string
	faults, extra    []Fault
	duration         time.Duration
	tolerant         bool // some servers may stay away after the faults
}

// begin draws the kinds of a seed, without RareBranches. Two seeds in three have a theme: an
// episode that they repeat, with few other faults. Themes take turns, so 100 seeds try each several times.
func (c cast) begin(seed uint64) drawing {
	alone := len(c.servers)+len(c.clients) < 2
	d := drawing{cast: c, rnd: prng.New(prng.Mix(seed))}
	d.kinds = slices.DeleteFunc(slices.Clone(allFaults), func(k Fault) bool { return !c.allows(k) || k == RareBranches || k == Partition && alone })
	needed, outOf := some(d.rnd, d.kinds, 1), 100
	if usable := d.usable(); seed%3 != 0 && len(usable) > 0 {
		d.theme = &usable[(seed-seed/3)%uint64(len(usable))]
		needed, outOf = some(d.rnd, d.among(d.theme.needs), 1), 250
		needed = append(needed, some(d.rnd, d.among(d.theme.likes), 1)...)
	}
	if extra := d.beginExtra(seed); extra != nil {
		needed, outOf = extra, 250
	}
	d.kinds = slices.DeleteFunc(d.kinds, func(k Fault) bool { return !d.rnd.Chance(usualShares[k], outOf) && !slices.Contains(needed, k) })
	return d
}

func (c cast) allows(k Fault) bool { return c.faults == nil || slices.Contains(c.faults, k) }

// draw makes the plan of a seed.
func (c cast) draw(seed uint64) *sim.Plan {
	d := c.begin(seed)
	rnd := d.rnd
	o := sim.DefaultOptions()
	o.DiskSync.Hi *= rnd.Between(1, 20)
	if rnd.Chance(3, 4) { // a restart is over before the peers have noticed
		o.Boot.Lo, o.Boot.Hi = int64(time.Millisecond), int64(5*time.Millisecond)
	}
	if d.has(ClockFaults) {
		o.WallOffsetMillis, o.DriftPPM = 5000, clockDriftPPM
	}
	p := &sim.Plan{Drill: "simtest", Seed: seed, Settings: changed(o)}
	p.Set(durationSetting, c.duration.String())
	p.Set(rolesSetting, "true")
	p.Set(settingsSetting, strconv.Itoa(int(always)))
	p.Set(choicesSetting, strconv.Itoa(int(always)))
	aimedOnly := d.theme != nil && slices.Contains(d.theme.needs, MessageFaults) && rnd.Chance(1, 2) // noise can hide what a theme aims at
	if d.has(MessageFaults) && !aimedOnly {
		p.Set(lostSetting, strconv.Itoa(oneOf(rnd, 0, 5, 20, 20, 150)))
		p.Set(lateSetting, strconv.Itoa(oneOf(rnd, 0, 20, 20, 100, 500)))
		p.Set(againSetting, strconv.Itoa(oneOf(rnd, 0, 20, 20, 100, 300)))
		p.Set(latestSetting, oneOf(rnd, 50*time.Millisecond, usualLate, usualLate, 2*time.Second).String())
	}
	if c.allows(RareBranches) && rnd.Chance(1, 2) {
		p.Set(branchesSetting, strconv.Itoa(oneOf(rnd, 20, 250)))
	}
	for _, s := range append(d.strikes(), c.earlyAnswers(seed)...) {
		p.Faults = append(p.Faults, s.entry())
	}
	if c.allows(MessageFaults) && len(c.servers) > 1 && rnd.Chance(1, 2) {
		p.Set(rivalsSetting, "true")
		p.Set(roundsSetting, strconv.Itoa(int(always)))
	}
	return p
}

func oneOf[T any](rnd *prng.Source, choices ...T) T { return choices[rnd.Intn(len(choices))] }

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
