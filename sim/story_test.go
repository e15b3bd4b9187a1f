package sim

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"lockstep/internal/event"
	"lockstep/internal/ha"
)

const storyGolden = `
          T+ n1 c1 c2 a1 p1 p2
   1.000000s    *  *           c1,c2 Elected group=g broker=1 epoch=1 set-epoch=1 set={1} election="first"
   2.000000s          !        FAULT crash a1 for 20s
   2.100000s             *  *  p1,p2 ClientRetry group=g reason="silent at a1:1" (3 times until 2.300000s)
   2.400000s          *        a1 Demoted epoch=1
   5.000000s    *              c1 SetAltered group=g broker=1 epoch=1 set-epoch=2 set={1 2}
  22.000000s          !        FAULT crash a1 ends
  22.100000s          ^        a1 life 2 up
  22.200000s          v        a1 life 2 down: exit 70
`

// TestStory: before the first fault only what is committed; then who leads, who may
// write and how clients fared, and nothing twice.
func TestStory(t *testing.T) {
	r := newTold()
	defer r.w.Close()
	elected := event.Event{Kind: event.Elected, Group: "g", Broker: 1, Epoch: 1, SetEpoch: 1, Set: ha.NewIDs(1), Text: "first"}
	r.life(0, "a1", Up, 1)
	r.event(1000, "c1", elected)
	r.event(1000, "c2", elected)
	r.event(1001, "a1", event.Event{Kind: event.Serving, Epoch: 1})

	down := &Fault{Kind: CrashExit, Nodes: []string{"a1"}, When: Trigger{At: 2 * sec}, For: 20 * sec}
	r.fault(2000, &Fault{Kind: Action, Text: "as:crash @master/a"}, false)
	r.fault(2000, down, false)
	r.died(2000, "a1", 1, string(CrashExit))
	for i, who := range []string{"p1", "p2", "p1"} {
		r.event(int64(2100+100*i), who, event.Event{Kind: event.ClientRetry, Group: "g", Count: int64(i), Code: -1, Text: "send try 2 after silent at a1:1: reset"})
	}
	r.event(2350, "a1", event.Event{Kind: event.RoleApplied, Epoch: 1})
	r.event(2400, "a1", event.Event{Kind: event.Demoted, Epoch: 1})
	altered := event.Event{Kind: event.SetAltered, Group: "g", Broker: 1, Epoch: 1, SetEpoch: 2, Set: ha.NewIDs(1, 2)}
	r.event(5000, "c1", altered)
	r.event(20000, "c2", altered) // it applies the log again
	r.fault(22000, down, true)
	r.life(22100, "a1", Up, 2)
	r.died(22200, "a1", 2, "exit 70")

	if diff := cmp.Diff(storyGolden, "\n"+trimmed(r.Story())); diff != "" {
		t.Errorf("story (-want +got):\n%s", diff)
	}
}

// died tells of a process that ended, and why.
func (t *told) died(at int64, node string, ordinal int, reason string) {
	t.w.now = at * ms
	t.OnLife(LifeChange{Node: node, Ordinal: ordinal, Phase: Down, Reason: reason})
}
