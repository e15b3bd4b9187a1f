package main

import (
	"context"
	"errors"
	"math"
	"slices"
	"testing"
)

func TestAFailureCostsOnlyItsCell(t *testing.T) {
	all := samples{}
	tr := &trial{options: options{turns: 2}, part: syncPart, samples: all, settle: func(*contender) error { return nil }}
	var order []systemName
	w := workload{name: send1Row, applies: everySystem, run: func(_ context.Context, c cluster, _ turn) (figures, error) {
		name := systemName(c.(*natsCluster).binary)
		order = append(order, name)
		switch name {
		case natsSync.name:
			return nil, errors.New("refused")
		case floorSync.name:
			return figures{send1Row: math.NaN()}, nil
		}
		return figures{send1Row: float64(10 + len(order))}, nil
	}}
	for _, s := range syncPart.systems {
		tr.takeTurns(t.Context(), &contender{system: s, cluster: &natsCluster{binary: string(s.name)}}, w)
	}
	want := []systemName{"rocketmq-sync", "rocketmq-sync",
		"nats-sync", "nats-sync", "nats-sync", "nats-sync", // a failed turn is repeated
		"floor", "floor", "floor", "floor", "lockstep-sync", "lockstep-sync"}
	if !slices.Equal(order, want) || tr.failures == nil {
		t.Errorf("got the order %v and the failures %v", order, tr.failures)
	}
	wantAll(t, all.partTable(syncPart).String(), "| 1 producer | 12 ±4% | – | – | 22 ±2% | 1.9 | – | – |")
}

func TestOnlyAnUnsteadyCellIsMeasuredAgain(t *testing.T) {
	for _, c := range []struct{ p99s, want series }{
		{series{20, 30}, series{20, 30}},
		{series{22, 200, 26, 28}, series{26, 28}},
		{series{1, 9, 2, 9, 3, 90}, series{3, 90}},
	} {
		all, turns := samples{}, 0
		tr := &trial{options: options{turns: 2}, part: syncPart, samples: all, settle: func(*contender) error { return nil }}
		w := workload{name: coldBesideRow, applies: everySystem, run: func(context.Context, cluster, turn) (figures, error) {
			turns++
			return figures{coldBesideRow: float64(100 + turns), besideP99Row: c.p99s[turns-1]}, nil
		}}
		tr.takeTurns(t.Context(), &contender{system: lockstepSync, cluster: &natsCluster{}}, w)
		rows := all.column(syncPart.name, lockstepSync.name).Rows
		if turns != len(c.p99s) || !slices.Equal(rows[besideP99Row], c.want) || !slices.Equal(rows[coldBesideRow], series{101, 102}) {
			t.Errorf("%v: %d turns gave %v", c.p99s, turns, rows)
		}
	}
}
