package simtest_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"

	"lockstep/sim/simtest"
)

// atStart is a test without faults whose server does something at its start.
func atStart(t *testing.T, do func(env *intEnv, broken *error)) intTest {
	test := scripted(t, []simtest.Fault{}, func(env *intEnv, broken *error) (receiver, error) {
		if env.Name == "s" {
			do(env, broken)
		}
		return nil, nil
	})
	test.Seeds = 1
	return test
}

func wantFinding(t *testing.T, test intTest, wants ...string) *simtest.Failure {
	t.Helper()
	f := failure(t, test.Search(t))
	for _, want := range wants {
		if !strings.Contains(f.Finding, want) {
			t.Errorf("want %q in %v", want, f)
		}
	}
	return f
}

func TestAnErrorOfTheTestInsideAWorldIsAFinding(t *testing.T) {
	_ = wantFinding(t, atStart(t, func(*intEnv, *error) { t.Error("the sum is wrong") }), "the sum is wrong", "from Invariant")
}

func TestTheInvariantSeesEachHandler(t *testing.T) {
	_ = wantFinding(t, atStart(t, func(env *intEnv, broken *error) {
		env.After(time.Second, func() { *broken = errors.New("for an instant") })
		env.After(time.Second, func() { *broken = nil })
	}), "for an instant")
}

func TestMuchOutputDoesNotHideWhyAProcessEnds(t *testing.T) {
	_ = wantFinding(t, atStart(t, func(*intEnv, *error) {
		fmt.Print(strings.Repeat("chatter\n", 10_000))
		t.Fatal("the last word")
	}), "the last word")
}

func TestAHangNamesItsLine(t *testing.T) {
	test := atStart(t, func(env *intEnv, _ *error) {
		for env.Name != "" {
			_ = env.Uptime()
		}
	})
	test.Timeout = time.Second
	_ = wantFinding(t, test, "hangs", "/mistakes_test.go:")
}

func TestMistakesInAModelAreExplained(t *testing.T) {
	zero := func() any { return 0 }
	positive := func(state, _, output any) (bool, any) { return output == nil || output.(int) > 0, state }
	for name, c := range map[string]struct {
		model porcupine.Model
		wants []string
	}{
		"no case for nil": {porcupine.Model{Init: zero, Step: func(state, _, output any) (bool, any) { return output.(int) > 0, state }},
			[]string{"world/panic", "has not ended is nil", "/mistakes_test.go:"}},
		"a map as the state": {porcupine.Model{Init: func() any { return map[int]int{} }, Step: positive},
			[]string{"world/panic", "needs Equal"}},
		"no description for nil": {porcupine.Model{Init: zero, Step: positive, DescribeOperation: func(_, output any) string { return fmt.Sprint("got ", output.(int)) }},
			[]string{"not-linearizable", "got 0"}},
	} {
		t.Run(name, func(t *testing.T) {
			test := atStart(t, func(env *intEnv, _ *error) {
				env.Call(1)
				env.Call(2)(1)
				env.Call(3)(0)
			})
			test.Model = &c.model
			if f := wantFinding(t, test, c.wants...); f.Timeline == "" {
				t.Error("no timeline:", f)
			}
		})
	}
	t.Run("too many open operations", func(t *testing.T) {
		test := atStart(t, func(env *intEnv, _ *error) {
			for i := range 60 {
				env.Call(i)
			}
			env.Call(0)(0)
		})
		test.Model, test.Timeout = &porcupine.Model{Init: zero, Step: positive}, 2*time.Second
		_ = wantFinding(t, test, "The Model is still being checked")
	})
}

func TestABurstAfterTheFaultsArrivesWhole(t *testing.T) {
	const burst = 500
	test := scripted(t, []simtest.Fault{}, func(env *intEnv, broken *error) (receiver, error) {
		if env.Name == "c" {
			env.After(13*time.Second, func() {
				for i := range burst {
					env.Send("s", i)
				}
			})
			return nil, nil
		}
		got := 0
		env.After(14*time.Second, func() { *broken = fmt.Errorf("%d arrived", got) })
		return func(string, int) { got++ }, nil
	})
	_ = wantFinding(t, test, fmt.Sprint(burst, " arrived"))
}

func TestShrinkingSaysWhenItStopsEarly(t *testing.T) {
	for limit, want := range map[string]string{"0": "SIMTEST_SHRINK=2000 SIMTEST_SEEDS=", "1ns": "SIMTEST_SHRINK=10ns", "soon": "such as 5m"} {
		t.Run(limit, func(t *testing.T) {
			t.Setenv("SIMTEST_SHRINK", limit)
			if err := pingPong(t).Search(t); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("got %v", err)
			}
		})
	}
}
