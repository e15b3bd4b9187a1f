package starts

import (
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"hash/crc64"
	"maps"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"

	"lockstep/internal/prng"
	"lockstep/internal/sample"
	"lockstep/storage/internal/verdict"
	"lockstep/storage/vfs"
	"lockstep/storage/vfs/spoil"
)

var (
	record = flag.String("record", "", "write a checksum of each start's writes and reports to this `file`")
	only   = flag.String("damage", "", "try only the cases whose damages contain this `text`, whatever the depth")
)

// trial is one case.
type trial struct {
	disk    disk
	damages []damage
	// crash says where an earlier start of the damaged disk has crashed, or is "".
	crash string
	// uninterrupted is the outcome of that start without the crash.
	uninterrupted *oracle
	// damaged is the disk before the first start.
	damaged *vfs.Mem
	// readable has the acknowledged records that the damage has spared.
	readable []*entry
}

func (c *trial) String() string {
	return strings.TrimSpace(c.disk.name + " " + c.damageNames() + " " + c.crash)
}

func (c *trial) damageNames() string {
	var names []string
	for _, d := range c.damages {
		names = append(names, d.String())
	}
	return "[" + strings.Join(names, " + ") + "]"
}

// shares says one in how many damages, or pairs of them, are tried. 0 is none.
type shares struct{ singles, pairs, crashes uint64 }

func (c *trial) drawn(share uint64) bool {
	if *only != "" {
		return strings.Contains(c.damageNames(), *only)
	}
	return share > 0 && prng.Mix(prng.HashString(c.String()))%share == 0
}

// tally collects the outcomes of all disks.
type tally struct {
	mu       sync.Mutex
	starts   int
	excepted map[*exception]int
	// failures has the cases by rule and damages, because one fault fails many disks alike.
	failures  map[string][]string
	recording []string
	// reached has the rows of package verdict that have decided.
	reached map[verdict.Reason]bool
}

func (all *tally) reach(row verdict.Reason) {
	all.mu.Lock()
	defer all.mu.Unlock()
	all.reached[row] = true
}

func TestEveryStart(t *testing.T) {
	s := sample.By(t, shares{singles: 32, pairs: 400, crashes: 400}, shares{singles: 1, pairs: 400, crashes: 400}, shares{1, 1, 1})
	all := &tally{excepted: map[*exception]int{}, failures: map[string][]string{}, reached: map[verdict.Reason]bool{}}
	disks, tried := allDisks(t), 0
	verdict.Trace = all.reach
	t.Cleanup(func() {
		verdict.Trace = nil
		all.conclude(t, s == shares{1, 1, 1} && tried == len(disks) && *only == "")
	})
	for _, k := range disks {
		t.Run(k.name, func(t *testing.T) {
			tried++
			t.Parallel()
			all.tryDisk(t, k, s)
		})
	}
}

func (all *tally) tryDisk(t *testing.T, k disk, s shares) {
	all.tryDamaged(trial{disk: k}, k.disk, 1, s.crashes)
	var effective []damage
	for _, first := range damages {
		single := trial{disk: k, damages: []damage{first}}
		alone := !k.main || first.minor
		if alone && !single.drawn(s.singles) {
			continue
		}
		m := damaged(t, k.disk, k, first)
		if m == nil {
			continue
		}
		if alone {
			all.tryDamaged(single, m, s.singles, 0)
			continue
		}
		all.tryDamaged(single, m, s.singles, s.crashes)
		for _, second := range effective {
			pair := trial{disk: k, damages: []damage{second, first}}
			if first.overlaps(second) || !pair.drawn(s.pairs) {
				continue
			}
			if both := damaged(t, m, k, second); both != nil {
				all.tryDamaged(pair, both, 1, 0)
			}
		}
		effective = append(effective, first)
	}
}

// damaged returns a damaged copy of a disk, or nil if the damage finds nothing to change.
func damaged(t *testing.T, m *vfs.Mem, k disk, d damage) *vfs.Mem {
	m = m.Clone()
	switch err := d.apply(m, k.driver); {
	case errors.Is(err, spoil.ErrNoEffect):
		return nil
	case err != nil:
		t.Fatalf("%v: %v", d, err)
	}
	return m
}

// tryDamaged starts a disk, and starts it again after a crash at each step, as far as the shares draw the case.
func (all *tally) tryDamaged(c trial, m *vfs.Mem, share, crashShare uint64) {
	if !c.drawn(share) {
		return
	}
	c.damaged = m
	c.readable = slices.DeleteFunc(c.disk.owed(), func(e *entry) bool { return !onDisk(m, e) || !durable(m, e) })
	crashes := crashShare > 0 && c.drawn(crashShare)
	for _, alone := range []bool{false, true} {
		c.uninterrupted = nil
		o := all.try(c, m.Clone(), alone)
		if crashes {
			c.uninterrupted = o
			all.tryCrashes(c, m, alone)
		}
		if len(o.reports) == 0 || o.reports[0].Hole == nil {
			return // it asks no replica
		}
	}
}

func (all *tally) tryCrashes(c trial, m *vfs.Mem, alone bool) {
	run := func(m *vfs.Mem) func() {
		return func() { (&start{truth: &c.disk.truth, alone: alone}).run(m, c.disk.options, 100) }
	}
	whole, seen := m.Clone(), []uint64{m.Fingerprint()}
	for _, p := range crashPoints(whole, run(whole)) {
		crashed := m.Clone()
		p.interrupt(crashed, run(crashed))
		if state := crashed.Fingerprint(); !slices.Contains(seen, state) {
			seen, c.crash = append(seen, state), p.String()+" of the start"
			all.try(c, crashed, alone)
		}
	}
}

var checksums = crc64.MakeTable(crc64.ECMA)

// try starts a disk and judges the outcome.
func (all *tally) try(c trial, m *vfs.Mem, alone bool) *oracle {
	o := &oracle{trial: &c, start: &start{truth: &c.disk.truth, alone: alone}, mem: m}
	sum := crc64.New(checksums)
	if *record != "" {
		watchChanges(m, func(op vfs.Op) { _, _ = fmt.Fprintln(sum, op) }) // a hash takes every write
	}
	func() {
		defer func() {
			if cause := recover(); cause != nil {
				o.fail(panicked, nil, "%v", cause)
			}
		}()
		o.run(m, c.disk.options, 101)
		o.judge()
	}()
	name := c.String()
	if alone {
		name += ", alone"
	}
	if *record != "" {
		reports, err := json.Marshal(o.reports)
		_, _ = fmt.Fprint(sum, string(reports), err, o.refusal, o.err, m.Fingerprint()) // a hash takes every write
	}
	all.note(o, name, sum.Sum64())
	return o
}

func (all *tally) note(o *oracle, name string, sum uint64) {
	all.mu.Lock()
	defer all.mu.Unlock()
	all.starts++
	if *record != "" {
		all.recording = append(all.recording, fmt.Sprintf("%s: %016x\n", name, sum))
	}
	for _, f := range o.findings {
		if x := exceptionFor(o, f); x != nil {
			all.excepted[x]++
			continue
		}
		key := string(f.rule) + " with " + o.damageNames()
		all.failures[key] = append(all.failures[key], name+": "+f.text)
	}
}

// conclude reports the failures. A complete enumeration must also need each exception, and reach each row.
func (all *tally) conclude(t *testing.T, complete bool) {
	t.Logf("%d starts", all.starts)
	for _, key := range slices.Sorted(maps.Keys(all.failures)) {
		cases := all.failures[key]
		slices.Sort(cases)
		if !testing.Verbose() {
			cases = cases[:1]
		}
		t.Errorf("%s, in %d cases:\n%s", key, len(all.failures[key]), strings.Join(cases, "\n"))
	}
	for i := range exceptions {
		x := &exceptions[i]
		t.Logf("%d times: %s", all.excepted[x], x.condition)
		if complete && all.excepted[x] == 0 {
			t.Errorf("no start needs the exception %q", x.condition)
		}
	}
	rows := verdict.Reasons()
	if len(slices.Compact(slices.Sorted(slices.Values(rows)))) != len(rows) {
		t.Error("two rows have the same reason")
	}
	unreached := slices.DeleteFunc(rows, func(row verdict.Reason) bool { return all.reached[row] })
	t.Logf("rows that no start has reached: %q", unreached)
	if complete && len(unreached) > 0 {
		t.Errorf("no start reaches %d rows", len(unreached))
	}
	if *record != "" {
		slices.Sort(all.recording)
		if err := os.WriteFile(*record, []byte(strings.Join(all.recording, "")), 0o644); err != nil {
			t.Error(err)
		}
	}
}
