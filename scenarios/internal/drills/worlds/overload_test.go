package worlds

import (
	"math"
	"slices"
	"testing"

	"lockstep/internal/event"
	"lockstep/scenarios/internal/harness"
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
	if got := rep.Signature(); got != "overload/goodput" {
		t.Errorf("finding = %q (%s), want overload/goodput", got, rep.Reason)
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

func TestUnknownOutcomesCountUnlessAProxyHoldsTheSends(t *testing.T) {
	events := []event.Event{{Kind: event.NotWritable, At: 5}, {Kind: event.Writable, At: 12}, {Kind: event.NotWritable, At: 20}}
	for _, c := range []struct {
		proxies     int
		since, want int64
	}{{1, 10, 20}, {0, 10, math.MaxInt64}, {1, 21, math.MaxInt64}} {
		s := harness.StandardSetup()
		s.Proxies = c.proxies
		if got := proxyHoldsFrom(&s, events, c.since); got != c.want {
			t.Errorf("%+v: got %d", c, got)
		}
	}
}
