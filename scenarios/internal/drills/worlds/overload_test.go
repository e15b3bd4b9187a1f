package worlds

import (
	"math"
	"slices"
	"testing"

	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/node/broker"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/steps"
)

func TestOneWorldInTwentyIsOverloaded(t *testing.T) {
	overloaded := 0
	for seed := range uint64(400) {
		s, faults, err := harness.Draft(randomWorld, seed, nil)
		if err != nil {
			t.Fatal(err)
		}
		if slices.Contains(VerbsOf(s, faults), Verb(overload)) {
			overloaded++
		}
	}
	if overloaded < 10 || overloaded > 30 {
		t.Errorf("%d of 400 worlds are overloaded, want about 20", overloaded)
	}
}

func TestWorldsNoticeAMasterThatStoresEverything(t *testing.T) {
	set := []harness.Option{
		{Name: "strict", Value: "true"}, {Name: "mode", Value: "dledger"},
		{Name: "loadPercent", Value: "200"}, {Name: "refuseOverload", Value: "false"},
	}
	_, rep, err := harness.Execute(randomWorld, 1, harness.RunOptions{Settings: set, UntilFinding: true})
	if err != nil {
		t.Fatal(err)
	}
	if got := rep.Signature(); got != "overload/collapse" {
		t.Errorf("finding = %q (%s), want overload/collapse", got, rep.Reason)
	}
}

func TestOnlyTheSpareSlaveOfAPairIsNoOverload(t *testing.T) {
	for _, c := range []struct {
		replicas, minInSync int
		target              string
		want                bool
	}{{2, 1, slaves, true}, {2, 1, brokers, false}, {2, 2, slaves, false}, {3, 1, slaves, false}} {
		s := harness.StandardSetup()
		s.Replicas, s.Min = c.replicas, c.minInSync
		if got := slowsSpareSlave(&s, c.target); got != c.want {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}

func TestOnlyAMasterThatOutrunsItsFloorMayRecoverLate(t *testing.T) {
	for _, c := range []struct {
		count, minInSync int
		target           string
		want             bool
	}{{1, 2, slaves, true}, {1, 2, brokers, false}, {2, 2, slaves, false}, {1, 1, slaves, false}} {
		s := harness.StandardSetup()
		s.All, s.Count, s.Min = false, c.count, c.minInSync
		if got := outrunsFloor(&s, c.target); got != c.want {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}

func TestAThrottledMasterOutrunsItsFloorOnlyIfItsWritesAreFree(t *testing.T) {
	for flush, want := range map[broker.FlushDiskType]bool{broker.AsyncFlush: true, broker.SyncFlush: false} {
		s := harness.StandardSetup()
		s.All, s.Count, s.Min, s.Flush = false, 1, 2, flush
		if got := outrunsFloor(&s, brokers); got != want {
			t.Errorf("%v: got %v, want %v", flush, got, want)
		}
	}
}

func TestUnknownOutcomesCountUnlessAProxyHoldsTheSends(t *testing.T) {
	const starts, stops = event.Writable, event.NotWritable
	at := func(at int64, node string, kind event.Kind, epoch ha.MasterEpoch) event.Event {
		return event.Event{At: at, Node: node, Group: harness.GroupOf(node), Kind: kind, Epoch: epoch}
	}
	for name, c := range map[string]struct {
		proxies int
		events  []event.Event
		want    []steps.Span
	}{
		"no proxy":          {0, []event.Event{at(5, "a1", stops, 1)}, nil},
		"writes stay down":  {1, []event.Event{at(5, "a1", stops, 1)}, []steps.Span{{From: 5, To: math.MaxInt64}}},
		"writes resume":     {1, []event.Event{at(5, "a1", stops, 1), at(8, "a1", starts, 1)}, []steps.Span{{From: 5, To: 8}}},
		"a successor":       {1, []event.Event{at(5, "a1", stops, 1), at(8, "a2", starts, 2)}, []steps.Span{{From: 5, To: 8}}},
		"a replaced master": {1, []event.Event{at(5, "a2", starts, 2), at(6, "a1", starts, 1), at(8, "a1", stops, 1)}, nil},
		"another group":     {1, []event.Event{at(2, "b1", starts, 1), at(5, "b1", stops, 1)}, nil},
	} {
		s := harness.StandardSetup()
		s.Proxies = c.proxies
		if got := proxyHolds(&s, append([]event.Event{at(1, "a1", starts, 1)}, c.events...)); !slices.Equal(got, c.want) {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}
