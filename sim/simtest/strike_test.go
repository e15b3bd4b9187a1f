package simtest

import (
	"reflect"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"lockstep/sim"
)

var someNames = []string{"a", "b", "c", "d", "e", "x", "y"}

// kindsOf says which of Test.Faults allows an effect.
var kindsOf = map[effect]Fault{crash: Crash, powerLoss: PowerLoss, pause: Pause, drop: Partition, cut: Partition, delay: Partition, repeat: MessageFaults,
	diskSlow: SlowDisk, diskStall: SlowDisk, diskEIO: DiskErrors, diskFull: DiskErrors, wallStep: ClockFaults, drift: ClockFaults}

func TestDrawnStrikesParseAndKeepToTheirKinds(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		c := cast{servers: someNames[:rapid.IntRange(1, 5).Draw(t, "servers")], clients: someNames[5:rapid.IntRange(5, 7).Draw(t, "clients")],
			faults: rapid.SliceOf(rapid.SampledFrom(allFaults)).Draw(t, "faults"), duration: time.Duration(rapid.IntRange(1, 60).Draw(t, "seconds")) * time.Second,
			tolerant: rapid.Bool().Draw(t, "tolerant"), extra: rapid.SliceOfN(rapid.SampledFrom(extraFaults), 0, 3).Draw(t, "extra")}
		for _, entry := range c.draw(rapid.Uint64().Draw(t, "seed")).Faults {
			s, err := parseStrike(entry, someNames)
			if err != nil || !reflect.DeepEqual(s.entry(), entry) {
				t.Fatalf("%s: %v", sim.FormatFault(entry), err)
			}
			kind := kindsOf[s.effect]
			if s.effect.ofMessage() {
				kind = MessageFaults
			}
			brought := (kind == Crash && len(c.extra) > 0) || (kind == PowerLoss && slices.Contains(c.extra, FailedSync))
			if slices.Contains(extraFaults, Fault(s.effect)) {
				if !slices.Contains(c.extra, Fault(s.effect)) {
					t.Fatalf("%s is not among %q", entry.Text, c.extra)
				}
			} else if !c.allows(kind) && !brought {
				t.Fatalf("%s is not among %q", entry.Text, c.faults)
			}
		}
	})
}

func FuzzParseStrike(f *testing.F) {
	for _, text := range []string{"then heal drop @leader,x|@rest on=send of=a nth=3 after=1ms", "cut a>b", "stay crash @role/learner", "repeat @rest>@rare", "lose-alike on=answer", "crash", "=",
		"failed-sync @actor on=ack-sync", "changed-byte a,@all after=1s", "cut a>b|c"} {
		f.Add(text, int64(0))
	}
	f.Fuzz(func(t *testing.T, text string, arg int64) {
		s, err := parseStrike(&sim.Fault{Kind: sim.Action, Text: text, Arg: arg}, someNames)
		if err != nil {
			return
		}
		if again, err := parseStrike(s.entry(), someNames); err != nil || again.entry().Text != s.entry().Text {
			t.Errorf("%q is printed as %q: %v", text, s.entry().Text, err)
		}
	})
}
