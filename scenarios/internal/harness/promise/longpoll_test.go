package promise

import (
	"testing"
	"time"

	"lockstep/node"
	"lockstep/scenarios/internal/harness/judge"
	"lockstep/scenarios/internal/harness/setup"
	"lockstep/sim"
)

// slowHost is a world with one broker, whose disk is busy until an instant.
type slowHost struct {
	World
	Nodes
	now, busyUntil time.Duration
}

func (h *slowHost) Now() int64                            { return int64(h.now) }
func (h *slowHost) Connected(string, node.SessionID) bool { return true }
func (h *slowHost) DiskBacklog(...string) int64           { return int64(max(h.busyUntil-h.now, 0)) }

func TestPullMayWaitForAReadThatOutlastsItsFault(t *testing.T) {
	const s = time.Second
	for name, c := range map[string]struct {
		faulty          string
		busyUntil, look time.Duration
		overdue         bool
	}{
		"the read has just ended": {"a1", 4 * s, 5 * s, false},
		"it ended long ago":       {"a1", 4 * s, 6 * s, true},
		"no read was under way":   {"a1", 0, 4 * s, true},
		"another disk was slow":   {"a2", 4 * s, 4 * s, true},
	} {
		host := &slowHost{now: 2 * s, busyUntil: c.busyUntil}
		p := newLongPolls(&Watch{world: host, nodes: host, truth: judge.Written(judge.NewTruth(&setup.Setup{}))})
		p.OnFault(&sim.Fault{Kind: sim.DiskSlow, Nodes: []string{c.faulty}}, true)
		demoted := host.Now()
		host.now = c.look
		if got := p.overdue("a1", &heldPull{}, &demoted); got != c.overdue {
			t.Errorf("%s: overdue is %v", name, got)
		}
	}
}

func TestPullMayWaitWhileOtherAnswersFillTheMemory(t *testing.T) {
	const s = time.Second
	for name, c := range map[string]struct {
		full    []bool // at 2 s, 3 s and so on
		overdue bool
	}{
		"it is still full":     {[]bool{true, true, true}, false},
		"it has just got room": {[]bool{true, true, false}, false},
		"it has long had room": {[]bool{true, false, false, false}, true},
		"it was never full":    {[]bool{false, false}, true},
	} {
		host := &slowHost{now: s}
		p := newLongPolls(&Watch{world: host, nodes: host, truth: judge.Written(judge.NewTruth(&setup.Setup{}))})
		pull := &heldPull{confirmed: host.Now()}
		for _, full := range c.full {
			host.now += s
			pull.noteMemory(host.Now(), full)
		}
		if got := p.overdue("a1", pull, &pull.confirmed); got != c.overdue {
			t.Errorf("%s: overdue is %v", name, got)
		}
	}
}

func TestFullMemoryExcusesOnlyForAWhile(t *testing.T) {
	const limit = 2 * time.Second
	for name, c := range map[string]struct {
		full    []bool // a second apart
		excuses bool
	}{
		"up to the limit":    {[]bool{true, true, true}, true},
		"beyond it":          {[]bool{true, true, true, true}, false},
		"full a second time": {[]bool{true, true, false, true, true, true}, true},
		"with room":          {[]bool{true, false}, false},
	} {
		host := &slowHost{}
		p := newLongPolls(&Watch{world: host, nodes: host, truth: judge.Written(judge.NewTruth(&setup.Setup{}))})
		got := false
		for _, full := range c.full {
			host.now += time.Second
			got = p.fullWithin("a1", full, limit)
		}
		if got != c.excuses {
			t.Errorf("%s: excuses = %t, want %t", name, got, c.excuses)
		}
	}
}
