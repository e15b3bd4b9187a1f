package main

import (
	"cmp"
	"fmt"

	"lockstep/scenarios"
)

const (
	// maxPassedOver is how many plans in a row may lack the verbs of --with before the sweep gives up.
	maxPassedOver = 50_000
	// maxCounted is how many plans a sweep draws in advance, to count those that --with selects.
	maxCounted = 2_000_000
	// maxSifted is how many runs an unsharded sweep checks against its settings in advance, only to show its progress.
	maxSifted = 20_000
)

// runList enumerates the runs of a sweep before it is sharded: all drills of a seed, then the next seed.
// A copy of the value goes on by itself.
type runList struct {
	drills    []*scenarios.Drill
	settings  []scenarios.Option
	situation scenarios.Situation
	from, to  uint64
	limit     uint64 // of the selected runs; 0 means none
	// uncounted is set if the seeds are too many to draw in advance. The limit or the time then ends the list.
	uncounted bool

	drawn, selected uint64
	err             error // why the list has ended early

	leftOut  uint64 // runs whose seed draws something that contradicts the settings
	conflict error  // the first one's
}

// next returns the next selected run, which has the number l.selected.
func (l *runList) next() (d *scenarios.Drill, seed uint64, ok bool) {
	count := uint64(len(l.drills))
	for passed := 0; l.err == nil && l.from+l.drawn/count <= l.to && (l.limit == 0 || l.selected < l.limit); passed++ {
		d, seed = l.drills[l.drawn%count], l.from+l.drawn/count
		if passed == maxPassedOver && l.uncounted {
			l.err = fmt.Errorf("--with %v: none of the %d plans before seed %d has that; %s", l.situation, passed, seed, tryOtherVerbs)
			if len(l.situation) == 0 {
				l.err = l.conflict
			}
			break
		}
		l.drawn++
		if l.leavesOut(d, seed) {
			continue
		}
		ok, l.err = l.situation.Selects(d, seed, l.settings)
		if ok {
			l.selected++
			return d, seed, true
		}
	}
	if l.uncounted && l.err == nil && l.selected < l.limit {
		l.err = fmt.Errorf("--runs %d: seeds %d..%d have only %d such runs; give --seeds %d without a last seed", l.limit, l.from, l.to, l.selected, l.from)
	}
	return nil, 0, false
}

// leavesOut counts a run that cannot have the settings.
func (l *runList) leavesOut(d *scenarios.Drill, seed uint64) bool {
	if len(l.settings) == 0 {
		return false
	}
	err := scenarios.Check(d, seed, l.settings)
	if err != nil {
		l.leftOut++
		l.conflict = cmp.Or(l.conflict, err)
	}
	return err != nil
}

// leftOutNote tells of those runs, in all shards together. It is empty if there were none.
func (l *runList) leftOutNote() string {
	if l.leftOut == 0 {
		return ""
	}
	return fmt.Sprintf("\nleft out: %d of %d runs cannot have these settings, such as %v\n", l.leftOut, l.drawn, l.conflict)
}

const tryOtherVerbs = "try --drill R, fewer verbs or other settings"

// count is the number of runs, which each shard needs so that merge can miss one. It is 0 if only the time ends the list.
func (l *runList) count(timed, sharded bool) (uint64, error) {
	all := (l.to - l.from + 1) * uint64(len(l.drills))
	l.uncounted = all > maxCounted && (timed || l.limit > 0)
	rest, most := *l, min(all, cmp.Or(l.limit, all))
	sifts := len(l.settings) > 0 && (sharded || most <= maxSifted)
	switch {
	case l.uncounted:
		rest.next()
		return l.limit, rest.err
	case len(l.situation) == 0 && !sifts:
		return most, nil
	case len(l.situation) > 0 && all > maxCounted:
		return 0, fmt.Errorf("--with counts its runs first, in at most %d plans, and --seeds has %d; add --runs N", maxCounted, all)
	}
	for more := true; more; {
		_, _, more = rest.next()
	}
	if rest.leftOut == rest.drawn {
		return 0, rest.conflict
	}
	if rest.err == nil && rest.selected == 0 {
		return 0, fmt.Errorf("--with %v: no plan of seeds %d..%d has that; give --seeds %d --runs N, or %s", l.situation, l.from, l.to, l.from, tryOtherVerbs)
	}
	return rest.selected, rest.err
}

// name is equal in the shards of one sweep.
func (l *runList) name() string {
	name := sweepName(l.from, l.to, l.drills, l.settings)
	if len(l.situation) > 0 {
		name += fmt.Sprintf(", with %v", l.situation)
	}
	if l.limit > 0 {
		name += fmt.Sprintf(", %d runs", l.limit)
	}
	return name
}
