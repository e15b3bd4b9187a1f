package simtest_test

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"

	"lockstep/sim/simtest"
)

// rally is a test whose nodes answer each other with the next number, from its first second until last.
// Beyond slowFrom a handler never returns, which stands for a storm that costs more time than the test has.
func rally(t *testing.T, last, slowFrom int, begin func(env *intEnv)) intTest {
	test := scripted(t, []simtest.Fault{}, func(env *intEnv, _ *error) (receiver, error) {
		if env.Name == "c" {
			begin(env)
			env.After(time.Second, func() { env.Send("s", 1) })
		}
		return func(from string, n int) {
			if n == slowFrom {
				<-make(chan int)
			}
			if n < last {
				env.Send(from, n+1)
			}
		}, nil
	})
	test.Seeds, test.Timeout = 1, 2*time.Second
	return test
}

func TestAStormIsNamedAndItsPlanRepeatsIt(t *testing.T) {
	f := wantFinding(t, rally(t, 5000, 3000, func(*intEnv) {}), "world/storm", "50 × s handles the message from c: 1901", "c handles the message from s")
	plan, err := os.ReadFile(f.Plan)
	if err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(string(plan), "option bound-steps true") {
		t.Errorf("the plan lacks the bound:\n%s", plan)
	}
	if f.Timeline == "" {
		t.Error("the storm has no timeline")
	}
}

func TestTheHistoryBeforeAStormIsChecked(t *testing.T) {
	test := rally(t, 5000, 3000, func(env *intEnv) { env.Call("ask")("wrong") })
	test.Model = &porcupine.Model{
		Init: func() any { return 0 },
		Step: func(state, _, output any) (bool, any) { return output != "wrong", state },
	}
	_ = wantFinding(t, test, "model/not-linearizable", "ended in a storm", "s handles the message from c")
}

func TestABurstBeyondTheBoundPasses(t *testing.T) {
	test := rally(t, 5000, 0, func(*intEnv) {})
	test.Timeout = time.Minute
	if err := test.Search(t); err != nil {
		t.Error(err)
	}
}

func TestSpinningTimersAreAStorm(t *testing.T) {
	test := atStart(t, func(env *intEnv, _ *error) {
		var spin func()
		turns := 0
		spin = func() {
			if turns++; turns > 21_000 {
				<-make(chan int)
			}
			env.After(0, spin)
		}
		env.After(1100*time.Millisecond-env.Uptime(), spin)
	})
	t.Setenv("SIMTEST_SHRINK", "0")
	test.Timeout = 3 * time.Second
	_ = wantFinding(t, test, "handlers within a simulated second", "s handles the timer", "storm_test.go:")
}
