package workers

import (
	"context"
	"strings"
	"testing"
	"time"
)

func TestLongRunIsNamed(t *testing.T) {
	var notes strings.Builder
	ticks := make(chan time.Time)
	stop := (&Pool{Notes: &notes}).remind(Job{Name: "R seed 7"}, ticks)
	ticks <- time.Now()
	stop()
	if !strings.HasPrefix(notes.String(), "R seed 7 still runs after ") {
		t.Errorf("got %q", notes.String())
	}
}

func TestInterruptedRunIsNamed(t *testing.T) {
	var notes strings.Builder
	ctx, interrupt := context.WithCancel(t.Context())
	interrupt()
	// The worker never answers.
	r := Runner{Program: Program{Path: "tail", Verb: "-n0"}}
	defer r.Close()
	_, err := (&Pool{Notes: &notes}).do(ctx, &r, Job{Name: "R seed 7"})
	if err == nil || notes.String() != "R seed 7 was interrupted\n" {
		t.Errorf("got %q, %v", notes.String(), err)
	}
}
