package simtest_test

import (
	"errors"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"lockstep/sim/simtest"
)

// choosy fails in worlds with the third colour, once the client has chosen 3 and later 1.
func choosy(t *testing.T) intTest {
	return intTest{Servers: []string{"s"}, Clients: []string{"c"}, Out: t.TempDir(), DrawWorld: func(s simtest.Settings) simtest.World[int] {
		_ = s.Choose("size", 100)
		var armed bool
		var broken error
		return simtest.World[int]{
			Start: func(env *intEnv) (intNode, error) {
				every(env, 100*time.Millisecond, func() {
					choice := env.Choose("operation", 5)
					armed = armed || choice == 3
					if armed && choice == 1 && s.Choose("colour", 3) == 2 {
						broken = errors.New("the wrong order")
					}
				})
				return receiver(nil), nil
			},
			Invariant: func(map[string]intNode) error { return broken }}
	}}
}

func TestSettingsAndChoicesShrink(t *testing.T) {
	f := wantFinding(t, choosy(t), "the wrong order")
	if f.Faults != 0 || f.Choices != 3 || f.ShrinkMore != "" {
		t.Errorf("want one setting and two operations, got %v", f)
	}
	wantInFile(t, f.Plan, "choose setting.colour ->-/0/0/0 2", "choose choice.operation ")
}

func TestAPlanSetsChoices(t *testing.T) {
	operations := []string{"choose choice.operation c>-/0/0/7 3", "choose choice.operation c>-/0/0/9 1"}
	for name, c := range map[string]struct {
		entries []string
		fails   bool
	}{
		"the others are 0":     {operations, false},
		"too high is the last": {append(operations, "choose setting.colour ->-/0/0/0 99"), true},
	} {
		t.Run(name, func(t *testing.T) {
			if got := replayed(t, choosy(t), c.entries...); (got != "") != c.fails || c.fails && !strings.Contains(got, "the wrong order") {
				t.Errorf("got %q", got)
			}
		})
	}
}

func TestALimitOfRunsGivesTheSamePlan(t *testing.T) {
	t.Setenv("SIMTEST_SHRINK", "12")
	plans := map[string]bool{}
	for _, name := range []string{"first", "second"} {
		t.Run(name, func(t *testing.T) {
			f := wantFinding(t, choosy(t), "the wrong order")
			text, err := os.ReadFile(f.Plan)
			if err != nil || !strings.HasPrefix(f.ShrinkMore, "SIMTEST_SHRINK=2000 ") {
				t.Fatal(f, err)
			}
			plans[string(text)] = true
		})
	}
	if len(plans) > 1 {
		t.Errorf("the plans differ: %v", plans)
	}
}

// The bug needs some twenty lost messages.
func TestOnePartitionReplacesManyLosses(t *testing.T) {
	test := scripted(t, []simtest.Fault{simtest.MessageFaults}, func(env *intEnv, broken *error) (receiver, error) {
		if env.Name == "s" {
			got := 0
			env.After(11*time.Second, func() {
				if got < 90 {
					*broken = errors.New("too few arrive")
				}
			})
			return func(string, int) { got++ }, nil
		}
		every(env, 100*time.Millisecond, func() { env.Send("s", 0) })
		return nil, nil
	})
	small := simtest.Shrink(t, test, writePlan(t, "option lost-permille 300"))
	if strings.Contains(small, "message.lost") || strings.Count(small, "fault action") != 1 || !strings.Contains(small, `"drop c`) {
		t.Errorf("got\n%s", small)
	}
}

type word struct{ N int }

func (w word) String() string { return []string{"ping", "pong", "<boom>"}[w.N] }

type relay struct{ env *simtest.Env[word] }

func (r relay) Receive(from string, w word) {
	if w.N == 2 {
		explode()
	}
	r.env.After(time.Millisecond, func() { r.env.Send(from, word{w.N + 1}) })
}

func explode() { panic("oh") }

func TestAFailureLeadsWithItsCauses(t *testing.T) {
	test := simtest.Test[word]{Servers: []string{"s"}, Clients: []string{"c"}, Faults: []simtest.Fault{}, Out: t.TempDir(),
		Invariant: func(map[string]simtest.Node[word]) error { return nil },
		Start: func(env *simtest.Env[word]) (simtest.Node[word], error) {
			if env.Name == "c" {
				env.After(time.Second, func() { env.Send("s", word{}) })
			}
			return relay{env}, nil
		}}
	f := failure(t, test.Search(t))
	want := regexp.MustCompile(`s: oh
    simtest_test.relay.Receive at .*/explain_test.go:\d+
    simtest_test.explode at .*/explain_test.go:\d+
after these messages.*
.*s c > s: ping
.*s s > c: pong
.*s c > s: <boom>
again: `)
	if !want.MatchString(f.Error()) {
		t.Error(f)
	}
	wantInFile(t, f.Timeline, "What led to it", "&lt;boom&gt;")
}
