package expiry

import (
	"cmp"
	"slices"
	"testing"
	"time"

	"lockstep/storage"
)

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
	return slices.DeleteFunc(worlds, func(w ageWorld) bool {
		return w.lags(w.master) || (w.recovering && (w.master == 0 || w.pressure > Relaxed))
	})
}

func (w ageWorld) has(i int, f flaw) bool { return i == w.flawed && w.flaw == f }
func (w ageWorld) lags(i int) bool        { return w.has(i, shorterOverride) || w.has(i, longerOverride) }

func (w ageWorld) activity(i int) activity {
	switch {
	case i == w.master:
		return leading
	case i == 0 && w.recovering:
		return recovering
	case w.master < 0:
		return roleless
	case w.lags(i), w.silent&(1<<i) != 0:
		return disconnected
	}
	return streaming
}

func (w ageWorld) replica(i int) *replica {
	r := &replica{does: w.activity(i), reach: answers, end: groupEnd, pressure: w.pressure}
	r.now.Wall = nowMillis
	if w.silent&(1<<i) != 0 {
		r.reach = silent
	}
	if !w.restarted {
		r.held = w.age
	}
	file, memory := fileValue, Memory{Override: w.override}
	switch {
	case w.has(i, startedAhead):
		r.now.Wall = millisAt(9 * day)
	case w.has(i, slightlyBehind):
		r.now.Wall = millisAt(-2 * day)
	case w.has(i, clockBehind), w.has(i, writesBehind):
		r.now.Wall = millisAt(-9 * day)
	case w.has(i, shorterFile):
		file = time.Hour
	case w.has(i, shorterOverride):
		memory.Override, r.end = time.Hour, laggingEnd
	case w.has(i, longerOverride):
		memory.Override, r.end = 9*day, laggingEnd
	case w.flaw == wroteBehind && (i != w.flawed || !w.restarted):
		memory.Dates = storage.SegmentDates{{Offset: segmentEnd, Millis: millisAt(-w.age)}}
	}
	r.start(file, memory)
	if w.has(i, steppedAhead) {
		r.now.Wall = millisAt(9 * day)
	}
	return r
}

// evidence is what replica 0 knows after a poll.
func (w ageWorld) evidence() *Aging {
	r := w.replica(0)
	for i := 1; i < w.replicas; i++ {
		r.peers = append(r.peers, w.replica(i))
	}
	r.look(1) // any replica polls for a segment this old
	stampError := map[flaw]time.Duration{wroteBehind: -9 * day, writesBehind: -9 * day, wroteAhead: 9 * day}[w.flaw]
	return r.judge.evidence(segmentEnd, storage.SegmentDate{Offset: segmentEnd, Millis: millisAt(stampError - w.age)})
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
	case w.flaw == longerOverride && w.recovering: // it has not read its own log, so it cannot overrule the only peer that has
		return len(a.Poll.Peers) == 1 && !hearsMaster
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

// checkAfterStart demands that a disk with room keeps a readable segment for the first hour, and that nothing else changes.
func (w ageWorld) checkAfterStart(t *testing.T, a Aging, usual Ruling) Ruling {
	a.Readable, a.Served = true, time.Hour
	if late := Decide(&a); late != usual {
		t.Fatalf("ruling %d an hour after the start, want %d: %+v", late, usual, w)
	}
	a.Served -= time.Second
	early, hasRoom := Decide(&a), w.pressure == Relaxed && !w.recovering
	if hasRoom && early.Expired() {
		t.Fatalf("ruling %d deletes before consumers have returned: %+v", early, w)
	}
	if !hasRoom && early != usual {
		t.Fatalf("ruling %d waits for consumers without room, want %d: %+v", early, usual, w)
	}
	return early
}

func TestOneFlawedReplicaNeitherDeletesNorFillsADisk(t *testing.T) {
	worlds, reached := ageWorlds(), map[Ruling]bool{}
	for i, stride := 0, strideOf(t); i < len(worlds); i += stride {
		w := worlds[i]
		a, expired := w.evidence(), w.age >= cmp.Or(w.override, 3*day)
		ruling := Decide(a)
		reached[ruling] = true
		if ruling.Expired() && !expired && !w.mayErr(a) {
			t.Fatalf("ruling %d deletes too early: %+v", ruling, w)
		}
		if !ruling.Expired() && expired && !w.mayLinger(a) {
			t.Fatalf("ruling %d keeps an expired segment: %+v", ruling, w)
		}
		reached[w.checkAfterStart(t, *a, ruling)] = true
		// The others got this one in a catch-up, and have only its store time to judge by. No clocks outvote the witness.
		witnessed := *a
		witnessed.Stored.Millis, witnessed.Held, witnessed.AtMost = millisAt(-30*day), time.Minute, time.Minute
		undated, outdated := *a, *a.Poll
		undated.Stored.Millis, undated.Held = 0, 0
		outdated.Age, a.Poll = 30*day, &outdated
		unpolled := *a
		unpolled.Poll = nil
		for _, doubtful := range []*Aging{&witnessed, &undated, a, &unpolled} {
			ruling = Decide(doubtful)
			reached[ruling] = true
			if ruling.Expired() {
				t.Fatalf("ruling %d deletes without evidence: %+v", ruling, doubtful)
			}
		}
	}
	reached[loneWorld{step: 9 * day}.rule()] = true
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
