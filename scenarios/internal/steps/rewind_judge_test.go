package steps

import (
	"testing"

	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness/judge"
	"lockstep/scenarios/internal/harness/setup"
)

// splitGroup has the replaced master a1 and its successor a2. Both store the offset 2.
type splitGroup struct{ verdict string }

func (g *splitGroup) Fail(_, name, _ string, _ ...any)  { g.verdict += name }
func (g *splitGroup) exempt(judge.Exemption)            { g.verdict += "exempt" }
func (*splitGroup) doubtsOwnAnswers(broker string) bool { return broker == "a4" }
func (*splitGroup) judged()                             {}
func (*splitGroup) replaced(broker string) bool         { return broker == "a1" || broker == "a5" }
func (*splitGroup) fearsRevert(broker string) bool      { return broker == "a5" || broker == "a6" }
func (*splitGroup) stored(string, int32) int64          { return 2 }

// Each pull is at offset 9 with the progress 4. The queue ends at 6.
func TestRewindJudge(t *testing.T) {
	const watcher, member, moved = setup.WatchGroup, setup.RebalancingGroup, wire.CodePullOffsetMoved
	for name, c := range map[string]struct {
		broker, group string
		code          int32
		target        int64
		relayed       bool
		want          string
	}{
		"no move":                      {"a2", watcher, moved, 9, false, ""},
		"forward":                      {"a2", watcher, moved, 10, false, ""},
		"at the present master":        {"a2", watcher, moved, 6, false, "moved-back"},
		"a member there":               {"a2", member, moved, 2, false, "moved-back"},
		"to a replaced master's end":   {"a1", watcher, moved, 6, false, "exempt"},
		"with another code":            {"a1", watcher, wire.CodePullNotFound, 6, false, "moved-back"},
		"a watcher before that end":    {"a1", watcher, moved, 2, false, "moved-back"},
		"to the stored offset":         {"a1", member, moved, 2, false, "exempt"},
		"to the progress":              {"a1", member, moved, 4, false, "exempt"},
		"past the progress":            {"a1", member, moved, 6, false, "moved-back"},
		"to neither":                   {"a1", member, moved, 1, false, "moved-back"},
		"after the end":                {"a1", member, moved, 7, false, "moved-back"},
		"from a slave after a restart": {"a4", watcher, wire.CodePullRetryImmediately, 6, false, "exempt"},
		"the same without a restart":   {"a2", watcher, wire.CodePullRetryImmediately, 6, false, "moved-back"},
		"restarted, then replaced":     {"a5", watcher, wire.CodePullRetryImmediately, 6, false, "exempt"},
		"only restarted":               {"a6", watcher, wire.CodePullRetryImmediately, 6, false, "moved-back"},
		"only replaced":                {"a1", watcher, wire.CodePullRetryImmediately, 6, false, "moved-back"},
		"only passed on":               {"a3", member, moved, 2, true, ""},
	} {
		world := &splitGroup{}
		j := newRewindJudge(world)
		pull := wire.NewRequest(wire.ReqPull, 7, &wire.PullRequest{ConsumerGroup: c.group, Topic: setup.Topic, QueueOffset: 9, CommitOffset: 4}, nil)
		answer := wire.NewResponse(&pull.Head, c.code, &wire.PullResponse{NextBeginOffset: c.target, MaxOffset: 6}, nil)
		j.OnDeliver(c.broker, 1, &pull)
		if c.relayed {
			j.OnDeliver(c.broker, 2, &answer)
		}
		j.OnSend(c.broker, 1, &answer)
		if world.verdict != c.want {
			t.Errorf("%s: verdict = %q, want %q", name, world.verdict, c.want)
		}
	}
}
