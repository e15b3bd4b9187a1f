package simtest_test

import (
	"errors"
	"os"
	"testing"
	"time"

	"lockstep/sim/simtest"
)

func TestADifferenceNamesItsHandler(t *testing.T) {
	runs := 0 // outlives a run
	leak := func(env *intEnv) {
		runs++
		env.After(time.Second+time.Duration(runs)*time.Millisecond, func() { env.Log("due") })
	}
	for want, start := range map[string]func(*intEnv) receiver{
		"for the message from c: 7": func(env *intEnv) receiver { return func(string, int) { leak(env) } },
		"divergence_test.go:": func(env *intEnv) receiver {
			env.After(time.Second, func() { leak(env) })
			return nil
		},
		"for its start": func(env *intEnv) receiver {
			leak(env)
			return nil
		},
	} {
		t.Run(want, func(t *testing.T) {
			test := scripted(t, []simtest.Fault{}, func(env *intEnv, _ *error) (receiver, error) {
				if env.Name == "s" {
					return start(env), nil
				}
				env.After(time.Second, func() { env.Send("s", 7) })
				return nil, nil
			})
			test.Seeds = 1
			_ = wantFinding(t, test, "not deterministic", "is that of s at", want, "Usual causes")
		})
	}
}

func TestADifferenceBetweenProcessesNamesItsHandler(t *testing.T) {
	test := atStart(t, func(env *intEnv, broken *error) {
		env.Log("%d", os.Getpid())
		env.After(time.Second, func() { *broken = errors.New("wrong") })
	})
	_ = wantFinding(t, test, "another process", "is that of s at", "for its start")
}
