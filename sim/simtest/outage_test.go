package simtest_test

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"lockstep/sim/simtest"
)

// rollCall has a client that succeeds in a phase once this many of three servers have answered it there.
func rollCall(t *testing.T, needed int) intTest {
	servers := []string{"a", "b", "c"}
	return intTest{Servers: servers, Clients: []string{"x"}, Out: t.TempDir(), Recovery: 4 * time.Second, Faults: []simtest.Fault{simtest.Crash},
		Tolerates: func(absent []string) bool { return len(absent) == 1 },
		NewWorld: func() simtest.World[int] {
			var client *intEnv
			answered := map[simtest.Phase][]string{}
			return simtest.World[int]{
				Start: func(env *intEnv) (intNode, error) {
					if env.Name != "x" {
						return receiver(env.Send), nil
					}
					client = env
					every(env, 500*time.Millisecond, func() {
						for _, name := range servers {
							env.Send(name, int(env.Phase()))
						}
					})
					return receiver(func(from string, n int) {
						if phase := simtest.Phase(n); !slices.Contains(answered[phase], from) {
							answered[phase] = append(answered[phase], from)
						}
					}), nil
				},
				Eventually: func(running map[string]intNode) error {
					if got := len(answered[client.Phase()]); got < needed {
						return fmt.Errorf("%d answers, and %v run", got, slices.Sorted(maps.Keys(running)))
					}
					return nil
				}}
		}}
}

func replayed(t *testing.T, test intTest, entries ...string) string {
	tb := &fatal{TB: t}
	test.Replay(tb, writePlan(t, entries...))
	return tb.text
}

func action(at, text string) string { return fmt.Sprintf("fault action - at %s text %q", at, text) }

func TestAnOutageOutlastsTheFaults(t *testing.T) {
	t.Run("a majority is enough", func(t *testing.T) { rollCall(t, 2).Run(t) })
	t.Run("all are needed", func(t *testing.T) {
		if f := wantFinding(t, rollCall(t, 3), "liveness/eventually-degraded", "without ", "2 answers"); f.Faults != 1 {
			t.Error(f)
		}
	})
	t.Run("only if the test allows it", func(t *testing.T) {
		test := rollCall(t, 3)
		test.Tolerates, test.Seeds = nil, 20
		test.Run(t)
	})
	for name, c := range map[string]struct {
		entries []string
		want    string
	}{
		"cut off":         {[]string{action("3s", "stay drop b|@rest,x")}, "without b: 2 answers, and [a c x] run"},
		"paused":          {[]string{action("3s", "stay pause b")}, "without b: 2 answers"},
		"despite a heal":  {[]string{action("3s", "stay crash a"), action("4s", "heal pause c")}, "without a: 2 answers"},
		"one is the most": {[]string{action("3s", "stay crash a"), action("4s", "stay crash c")}, "without a: 2 answers"},
		"not tolerated":   {[]string{action("3s", "stay crash a,b")}, "does not tolerate it"},
		"one way":         {[]string{action("3s", "stay drop a>b")}, "must cut both ways"},
	} {
		t.Run(name, func(t *testing.T) {
			if got := replayed(t, rollCall(t, 3), c.entries...); !strings.Contains(got, c.want) {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}

func TestRecoveryIsJudgedAgainAfterAnOutage(t *testing.T) {
	test := rollCall(t, 2)
	test.NewWorld, test.Start = nil, func(*intEnv) (intNode, error) { return receiver(nil), nil }
	test.Eventually = func(running map[string]intNode) error {
		if running["a"] != nil {
			return errors.New("a is back")
		}
		return nil
	}
	if got := replayed(t, test, action("3s", "stay crash a")); !strings.Contains(got, "liveness/eventually at 19.000s") {
		t.Errorf("got %q", got)
	}
}

// lifecycle fails 11 s into the run, with a list of the starts of the servers.
func lifecycle(t *testing.T, client func(env *intEnv), roles map[string]string) intTest {
	test := intTest{Servers: []string{"a", "b", "c", "d"}, Clients: []string{"x"}, Out: t.TempDir()}
	test.NewWorld = func() simtest.World[int] {
		var starts []string
		var broken error
		return simtest.World[int]{
			Start: func(env *intEnv) (intNode, error) {
				if env.Name == "x" {
					client(env)
					env.After(11*time.Second, func() { broken = fmt.Errorf("starts: %v", slices.Sorted(slices.Values(starts))) })
				} else {
					starts = append(starts, env.Name)
					env.Role(roles[env.Name], roles[env.Name] == "leader")
				}
				return receiver(nil), nil
			},
			Invariant: func(running map[string]intNode) error {
				if broken != nil {
					return fmt.Errorf("%w, running: %v", broken, slices.Sorted(maps.Keys(running)))
				}
				return nil
			}}
	}
	return test
}

func TestServersJoinAndLeave(t *testing.T) {
	test := lifecycle(t, func(env *intEnv) {
		env.After(time.Second, func() { env.Retire("a"); env.Retire("b"); env.Launch("c") })
		env.After(5*time.Second, func() { env.Launch("b"); env.Launch("c") })
	}, nil)
	test.Spares = []string{"c", "d"}
	got := replayed(t, test, "fault crash a,d at 3s for 1s")
	if want := "starts: [a b b c], running: [b c x]"; !strings.Contains(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestTargetsFollowTheNodesOwnWord(t *testing.T) {
	const declared = "option declared-roles true"
	withIdle := map[string]string{"a": "leader", "c": "learner of term 1", "d": "follower"}
	withLearner := map[string]string{"a": "leader", "b": "follower", "c": "learner of term 1", "d": "follower"}
	for name, c := range map[string]struct {
		roles          map[string]string
		spares         []string
		option, target string
		want           string
	}{
		"no idle server":     {withIdle, nil, declared, "@follower", "[a b c c d]"},
		"in a released plan": {withIdle, nil, "", "@follower", "[a b b c d]"},
		"no spare":           {withLearner, []string{"d"}, "", "@follower2", "[a b c c]"},
		"the rarest role":    {withLearner, nil, declared, "@rare", "[a b c c d]"},
		"by a word":          {withLearner, nil, declared, "@role/follower", "[a b b c d d]"},
	} {
		t.Run(name, func(t *testing.T) {
			test := lifecycle(t, func(*intEnv) {}, c.roles)
			test.Spares = c.spares
			if got := replayed(t, test, c.option, action("3s for 1s", "crash "+c.target)); !strings.Contains(got, c.want) {
				t.Errorf("got %q, want the starts %s", got, c.want)
			}
		})
	}
}
