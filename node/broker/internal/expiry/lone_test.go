package expiry

import (
	"fmt"
	"testing"
	"time"

	"lockstep/storage"
)

// startsEach gives the segments that a steady load begins between two instants.
func startsEach(every time.Duration, fromMillis, toMillis int64) (starts []storage.SegmentDate) {
	for at := fromMillis + every.Milliseconds(); at <= toMillis; at += every.Milliseconds() {
		starts = append(starts, storage.SegmentDate{Millis: at})
	}
	return starts
}

// loneWorld is a broker without peers that has begun a segment every six hours, and has just been up for an hour.
type loneWorld struct {
	segments int           // begun after the judged one had ended
	step     time.Duration // of its clock, which no process saw
	stepAt   int           // the first of those segments that has the stepped clock's time; after the last, none has
	undone   int           // the first that has the old clock's time again, if it is after stepAt
	unread   int           // a segment whose store time is not known
	pressure Pressure
}

const loneEvery = 6 * time.Hour

func (w loneWorld) age() time.Duration { return time.Duration(w.segments+1) * loneEvery }

func (w loneWorld) rule() Ruling {
	clockError := func(segment int) int64 {
		if segment < w.stepAt || w.stepAt < w.undone && w.undone <= segment {
			return 0
		}
		return w.step.Milliseconds()
	}
	stored := storage.SegmentDate{Offset: segmentEnd, Millis: millisAt(-w.age())}
	starts := startsEach(loneEvery, stored.Millis, nowMillis-1)
	for i := range starts {
		starts[i].Millis += clockError(i)
		if i == w.unread {
			starts[i].Millis = 0
		}
	}
	r := &replica{does: leading, end: groupEnd, pressure: w.pressure}
	r.now.Wall = millisAt(-returnTime) + clockError(w.segments)
	r.start(fileValue, Memory{})
	r.pass(returnTime)
	return r.judge.RuleOnReadable(segmentEnd, stored, starts)
}

func (w loneWorld) violation() string {
	ruling, endsRight := w.rule(), w.step == 0 || w.stepAt < w.undone
	// The longest pause can span the segments with a wrong time and an unread one, and a small step's error.
	allowance := time.Duration(2+max(w.undone-w.stepAt, 0)) * loneEvery
	if w.step.Abs() < day {
		allowance += w.step.Abs()
	}
	switch {
	case ruling.Expired() && w.age() < fileValue && w.pressure == Relaxed:
		return fmt.Sprintf("ruling %d deletes too early", ruling)
	case !ruling.Expired() && w.age() >= fileValue+allowance && (endsRight || w.step > 0):
		return fmt.Sprintf("ruling %d keeps an expired segment", ruling)
	case !ruling.Expired() && w.age() >= fileValue && w.pressure > Relaxed && endsRight:
		return fmt.Sprintf("ruling %d keeps an expired segment without room", ruling)
	}
	return ""
}

func TestOneStepOfALoneClockNeitherDeletesNorFillsADisk(t *testing.T) {
	t.Run("expiry-lone", func(t *testing.T) {
		var worlds []loneWorld
		for segments := range 18 {
			for stepAt := range segments + 1 {
				for _, undone := range []int{0, min(stepAt+1, segments), segments} {
					for _, unread := range []int{-1, 0, stepAt, segments - 1} {
						worlds = append(worlds, loneWorld{segments: segments, stepAt: stepAt, undone: undone, unread: unread})
					}
				}
			}
		}
		worlds = crossed(worlds, func(w *loneWorld, step time.Duration) { w.step = step }, 0, time.Hour, 8*time.Hour, 365*day, -8*time.Hour, -365*day)
		worlds = crossed(worlds, func(w *loneWorld, p Pressure) { w.pressure = p }, Relaxed, Short, Critical)
		for _, w := range worlds {
			if wrong := w.violation(); wrong != "" {
				t.Fatalf("%s:\n 1. %+v", wrong, w)
			}
		}
		t.Logf("%d worlds", len(worlds))
	})
}
