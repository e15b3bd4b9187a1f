package benchcmd

import (
	"math"
	"testing"
	"time"
)

func TestMeter(t *testing.T) {
	from := time.Unix(1000, 0)
	m := newMeter(from)
	m.record(from.Add(-time.Hour), from.Add(-1), 1) // warm-up
	for i := range time.Duration(100) {
		m.record(from, from.Add((i+1)*time.Millisecond), 2)
	}
	r := m.result(from.Add(time.Second))
	for _, pair := range [][2]millis{{r.P50, 50}, {r.P99, 99}, {r.Max, 100}, {r.LongestGap, 900}, {millis(r.PerSecond), 200}} {
		if math.Abs(float64(pair[0]/pair[1])-1) > 0.006 {
			t.Errorf("got %v, want %v, in %+v", pair[0], pair[1], r)
		}
	}
}

func TestLateSendCountsFromItsDueTime(t *testing.T) {
	r := newRun(&options{rate: 10, count: 2, perSend: 1})
	r.start = r.start.Add(-time.Hour)
	r.next(t.Context())
	if s, ok := r.next(t.Context()); !ok || s.began.Sub(r.start) != 100*time.Millisecond {
		t.Errorf("the second send counts from %v (%v), want 100ms", s.began.Sub(r.start), ok)
	}
	if _, ok := r.next(t.Context()); ok {
		t.Error("a third send with --count 2")
	}
}
