package expiry

import (
	"cmp"
	"slices"
	"testing"
	"time"

	"lockstep/node/broker/internal/recovery"
	"lockstep/storage"
)

const (
	day       = 24 * time.Hour
	nowMillis = int64(1_800_000_000_000)
)

func millisAt(fromNow time.Duration) int64 { return nowMillis + fromNow.Milliseconds() }

// flaw is what is wrong with one replica.
type flaw int

const (
	flawless flaw = iota
	steppedAhead
	startedAhead
	clockBehind
	wroteBehind // it was the master, and its clock is right again
	wroteAhead
	writesBehind // its clock is still behind, and the others got the segment in a catch-up
	slightlyBehind
	shorterFile
	shorterOverride // its log ends before that override was changed
	longerOverride
	flaws
)

// ageWorld is one segment in a group of which replica 0 decides. The files say three days.
type ageWorld struct {
	replicas, master, flawed int // master is -1 if there is none
	flaw                     flaw
	silent                   int // a bit for each replica
	age, override            time.Duration
	restarted                bool
	pressure                 Pressure
	recovering               bool
}

func ageWorlds() []ageWorld {
	worlds := []ageWorld{{}}
	vary := func(n int, set func(w *ageWorld, i int)) {
		var out []ageWorld
		for _, w := range worlds {
			for i := range n {
				set(&w, i)
				if max(w.master, w.flawed) < w.replicas && w.silent < 1<<w.replicas {
					out = append(out, w)
				}
			}
		}
		worlds = out
	}
	vary(3, func(w *ageWorld, i int) { w.replicas = i + 1 })
	vary(4, func(w *ageWorld, i int) { w.master = i - 1 })
	vary(3, func(w *ageWorld, i int) { w.flawed = i })
	vary(4, func(w *ageWorld, i int) { w.silent = i << 1 })
	vary(int(flaws), func(w *ageWorld, i int) { w.flaw = flaw(i) })
	vary(4, func(w *ageWorld, i int) { w.age = time.Duration(2*i)*day + 2*time.Hour })
	vary(3, func(w *ageWorld, i int) { w.override = []time.Duration{0, day, 5 * day}[i] })
	vary(3, func(w *ageWorld, i int) { w.restarted, w.recovering = i > 0, i == 2 })
	vary(3, func(w *ageWorld, i int) { w.pressure = Pressure(i) })
	return slices.DeleteFunc(worlds, func(w ageWorld) bool { return w.lags(w.master) || (w.recovering && w.master == 0) })
}

func (w ageWorld) has(i int, f flaw) bool { return i == w.flawed && w.flaw == f }
func (w ageWorld) lags(i int) bool        { return w.has(i, shorterOverride) || w.has(i, longerOverride) }

func (w ageWorld) opinion(i int) Opinion {
	o := Opinion{ClockMillis: nowMillis, File: 3 * day, Override: w.override, Position: recovery.Position{Epoch: 1, End: 900}, Leads: i == w.master}
	switch {
	case w.has(i, steppedAhead), w.has(i, startedAhead):
		o.ClockMillis = millisAt(9 * day)
	case w.has(i, slightlyBehind):
		o.ClockMillis = millisAt(-2 * day)
	case w.has(i, clockBehind), w.has(i, writesBehind):
		o.ClockMillis = millisAt(-9 * day)
	case w.has(i, shorterFile):
		o.File = time.Hour
	case w.has(i, shorterOverride):
		o.Override, o.Position.End = time.Hour, 500
	case w.has(i, longerOverride):
		o.Override, o.Position.End = 9*day, 500
	case w.flaw == wroteBehind && (i != w.flawed || !w.restarted):
		o.Dates = storage.SegmentDates{{Offset: 100, Millis: millisAt(-w.age)}}
	}
	return o
}

func (w ageWorld) evidence() *Aging {
	stampError := map[flaw]time.Duration{wroteBehind: -9 * day, writesBehind: -9 * day, wroteAhead: 9 * day}[w.flaw]
	a := &Aging{Stored: storage.SegmentDate{Offset: 100, Millis: millisAt(stampError - w.age)}, Own: w.opinion(0), Pressure: w.pressure, Recovering: w.recovering}
	a.CaughtUp = w.master > 0 && !w.lags(0) && !w.recovering
	if !w.restarted {
		a.Held, a.AtMost = w.age, w.age
	}
	if w.has(0, steppedAhead) {
		a.Jumped = 9 * day
	}
	a.Poll = &Poll{Asked: w.replicas - 1}
	for i := 1; i < w.replicas; i++ {
		if w.silent&(1<<i) == 0 {
			a.Poll.Peers = append(a.Poll.Peers, w.opinion(i))
		}
	}
	a.Poll.Missed = a.CaughtUp && len(a.Poll.Peers) == 0
	return a
}

// mayErr lists the limits of the rule, as the fault model does.
func (w ageWorld) mayErr(a *Aging) bool {
	answers := len(a.Poll.Peers)
	cannotWait := w.master == 0 || w.pressure > Relaxed || w.recovering
	switch {
	case w.flaw == writesBehind: // the writer keeps its copy
		unheard := w.silent&(1<<w.flawed) != 0
		outvoted := w.pressure == Critical || (w.pressure == Short && w.master != w.flawed)
		return w.flawed != 0 && w.restarted && (unheard || outvoted)
	case w.flawed != 0:
		return false
	case w.flaw == steppedAhead:
		return answers == 0 && w.pressure == Critical
	case w.flaw == startedAhead && answers == 1:
		return w.pressure == Critical
	case w.flaw == shorterFile && w.pressure > Relaxed:
		return true
	case w.flaw == shorterOverride && w.age < 3*day:
		return false
	}
	return answers == 0 && cannotWait
}

// mayLinger lists what can keep an expired segment.
func (w ageWorld) mayLinger(a *Aging) bool {
	hearsMaster := w.master == 0 || (w.master > 0 && w.silent&(1<<w.master) == 0)
	switch {
	case !hearsMaster && !a.Poll.complete():
		return w.pressure == Relaxed || w.age < 3*day || w.flaw != flawless
	case w.has(0, longerOverride):
		return w.pressure == Relaxed
	case !w.restarted:
		return false
	case w.flaw == slightlyBehind: // for no longer than the clock is behind
		youngByIt := w.age-2*day < cmp.Or(w.override, 3*day)
		return youngByIt && (w.flawed == 0 || w.pressure < Critical)
	case w.flaw == clockBehind && len(a.Poll.Peers) == 2:
		return w.pressure == Relaxed
	case w.flaw == clockBehind:
		return w.flawed == 0 || w.pressure < Critical
	}
	return w.flaw == wroteAhead
}

func TestOneFlawedReplicaNeitherDeletesNorFillsADisk(t *testing.T) {
	worlds, reached := ageWorlds(), map[Ruling]bool{}
	for _, w := range worlds {
		a, expired := w.evidence(), w.age >= cmp.Or(w.override, 3*day)
		ruling := Decide(a)
		reached[ruling] = true
		if ruling.Expired() && !expired && !w.mayErr(a) {
			t.Fatalf("ruling %d deletes too early: %+v", ruling, w)
		}
		if !ruling.Expired() && expired && !w.mayLinger(a) {
			t.Fatalf("ruling %d keeps an expired segment: %+v", ruling, w)
		}
		undated, outdated := *a, *a.Poll
		undated.Stored.Millis, undated.Held = 0, 0
		outdated.Age, a.Poll = 30*day, &outdated
		unpolled := *a
		unpolled.Poll = nil
		for _, doubtful := range []*Aging{&undated, a, &unpolled} {
			ruling = Decide(doubtful)
			reached[ruling] = true
			if ruling.Expired() {
				t.Fatalf("ruling %d deletes without evidence: %+v", ruling, doubtful)
			}
		}
	}
	if len(reached) != int(Disputed)+1 {
		t.Errorf("%d worlds reach only %v", len(worlds), reached)
	}
	t.Logf("%d worlds", len(worlds))
}

func TestOneWrongStoreTimeDatesNoSegment(t *testing.T) {
	for wrong := range 3 {
		for _, by := range []time.Duration{-9 * day, 9 * day} {
			stamps := []int64{millisAt(-3 * day), millisAt(-2 * day), millisAt(-day)}
			stamps[wrong] += by.Milliseconds()
			d := Dating{FirstMillis: stamps[0]}
			done := d.Offer(storage.SegmentDate{Millis: stamps[1]}, nowMillis) || d.Offer(storage.SegmentDate{Millis: stamps[2]}, nowMillis)
			if !done || d.Stored.Millis < millisAt(-2*day) || d.Stored.Millis > millisAt(-day) {
				t.Errorf("time %d is off by %v: %+v", wrong, by, d)
			}
		}
	}
}

// The others got the segment in a catch-up, and have only its store time to judge by.
func TestNoClocksOutvoteTheWitnessOfAWrite(t *testing.T) {
	for _, w := range ageWorlds() {
		a := w.evidence()
		a.Stored.Millis, a.Held, a.AtMost = millisAt(-30*day), time.Minute, time.Minute
		if ruling := Decide(a); ruling.Expired() {
			t.Fatalf("ruling %d deletes a segment of a minute ago: %+v", ruling, w)
		}
	}
}
