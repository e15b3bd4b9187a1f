package raftkv

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"

	"lockstep/internal/sample"
	"lockstep/sim/simtest"
)

// client makes one operation at a time, and asks any server until one answers.
type client struct {
	env *simtest.Env[Message]
	op  Op
	end func(any)
}

func (c *client) next() {
	c.op = Op{Client: c.env.Name, Number: c.op.Number + 1, Key: []string{"x", "y"}[c.env.Rand.IntN(2)]}
	if c.env.Rand.IntN(3) == 0 {
		c.op.Value = fmt.Sprint(c.env.Name, "-", c.op.Number)
	}
	c.end = c.env.Call(c.op)
	c.ask(c.op)
}

func (c *client) ask(op Op) {
	if c.end != nil && c.op == op {
		c.env.Send(Servers[c.env.Rand.IntN(len(Servers))], Message{Request: &op})
		c.env.After(30*time.Millisecond, func() { c.ask(op) })
	}
}

func (c *client) Receive(from string, m Message) {
	if c.end != nil && m.Answer.Number == c.op.Number {
		c.env.Log("%s, from %s", describe(c.op, m.Answer.Value), from)
		c.end(m.Answer.Value)
		c.end = nil
		c.env.After(50*time.Millisecond, c.next)
	}
}

func describe(input, output any) string {
	if op := input.(Op); op.Value != "" {
		return fmt.Sprintf("put %s = %q", op.Key, op.Value)
	}
	return fmt.Sprintf("get %s = %q", input.(Op).Key, output)
}

var model = porcupine.Model{
	Init: func() any { return [2]string{} },
	Step: func(state, input, output any) (bool, any) {
		values, op := state.([2]string), input.(Op)
		value := &values[op.Key[0]-'x']
		*value = cmp.Or(op.Value, *value)
		return output == nil || output == *value, values
	},
	DescribeOperation: describe,
}

func store(bugs Bugs) simtest.Test[Message] {
	return simtest.Test[Message]{Servers: Servers, Clients: []string{"c1", "c2", "c3"}, Model: &model,
		ExtraFaults: []simtest.Fault{simtest.FailedSync},
		Start: func(env *simtest.Env[Message]) (simtest.Node[Message], error) {
			if slices.Contains(Servers, env.Name) {
				return StartServer(env, bugs)
			}
			c := &client{env: env}
			c.next()
			return c, nil
		}}
}

func TestStore(t *testing.T) { store(Bugs{}).Run(t) }

func TestOldFailure(t *testing.T) { store(Bugs{}).Replay(t, "testdata/stale-read.plan") }

func TestPlantedBugsAreFound(t *testing.T) {
	sample.LeaveToCI(t)
	// In seed 25, a follower that has lost an entry rejects its leader's appends in a loop, which takes the simulator long.
	t.Setenv("SIMTEST_SEEDS", "26..100")
	t.Setenv("SIMTEST_SHRINK", "600")
	for name, bugs := range map[string]Bugs{"sync": {AnswerBeforeSync: true}, "reads": {LocalReads: true}} {
		t.Run(name, func(t *testing.T) {
			test := store(bugs)
			test.Out, test.ExtraFaults = t.TempDir(), nil
			err := test.Search(t)
			if f, found := errors.AsType[*simtest.Failure](err); !found || f.Faults > 2 || f.Timeline == "" {
				t.Fatalf("want a shrunk and drawn failure, got %v", err)
			}
			t.Log(err)
		})
	}
}

func TestALogThatTrustsTheCacheIsFound(t *testing.T) {
	t.Setenv("SIMTEST_SHRINK", "0")
	test := store(Bugs{TrustsCache: true})
	test.Out = t.TempDir()
	err := test.Search(t)
	if f, found := errors.AsType[*simtest.Failure](err); !found || !strings.Contains(f.Disks, "a failed sync drops bytes") {
		t.Fatalf("want a failure after a failed sync, got %v", err)
	}
	t.Log(err)
}

// commitsAgree returns an invariant for one world. Without it, servers that disagree reject each other's appends in a loop.
func commitsAgree() func(map[string]simtest.Node[Message]) error {
	terms := map[uint64]uint64{} // by index
	return func(nodes map[string]simtest.Node[Message]) error {
		for _, name := range Servers {
			s, runs := nodes[name].(*server)
			if !runs || s.syncing {
				continue
			}
			status := s.raft.BasicStatus()
			index := status.GetCommit()
			term, err := s.log.Term(index)
			terms[index] = cmp.Or(terms[index], term)
			if err == nil && term != terms[index] {
				return fmt.Errorf("%s commits another entry at %d", name, index)
			}
		}
		return nil
	}
}

func watchedStore(t *testing.T, bugs Bugs) simtest.Test[Message] {
	plain := store(bugs)
	return simtest.Test[Message]{Servers: Servers, Clients: plain.Clients, Model: &model, Out: t.TempDir(),
		NewWorld: func() simtest.World[Message] {
			return simtest.World[Message]{Start: plain.Start, Invariant: commitsAgree()}
		}}
}

func TestAnEarlyAnswerToARepeatIsFound(t *testing.T) {
	sample.LeaveToCI(t)
	t.Setenv("SIMTEST_SHRINK", "0")
	for _, seeds := range []string{"1..100", "101..200", "201..300", "301..400", "401..500"} {
		t.Run(seeds, func(t *testing.T) {
			t.Setenv("SIMTEST_SEEDS", seeds)
			err := watchedStore(t, Bugs{AnswersRepeats: true}).Search(t)
			f, found := errors.AsType[*simtest.Failure](err)
			if !found || !strings.Contains(f.Finding, "another entry") {
				t.Fatalf("want a lost write, got %v", err)
			}
			t.Logf("seed %d: %.100s", f.Seed, f.Finding)
		})
	}
	t.Run("without the bug", func(t *testing.T) {
		t.Setenv("SIMTEST_SEEDS", "1..10")
		watchedStore(t, Bugs{}).Run(t)
	})
}

// fatal keeps the message of a test that is expected to fail.
type fatal struct {
	testing.TB
	text string
}

func (f *fatal) Fatal(args ...any) { f.text = fmt.Sprint(args...) }

// The plan and the instant are those of release ac27594.
func TestReleasedPlanShowsItsBug(t *testing.T) {
	test, tb := store(Bugs{AnswerBeforeSync: true, LocalReads: true}), &fatal{TB: t}
	test.Out = t.TempDir()
	test.Replay(tb, "testdata/unreliable.plan")
	if !strings.Contains(tb.text, "model/not-linearizable at 11.809s") {
		t.Errorf("got %q", tb.text)
	}
}
