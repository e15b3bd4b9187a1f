package kv_test

import (
	"errors"
	"strings"
	"testing"

	"lockstep/sim/simtest"
	"lockstep/sim/simtest/kv"
)

// server is a store in memory. Its messages are operations.
type server struct {
	env      *simtest.Env[kv.Op]
	bug      string
	values   map[string]string
	sessions map[string]int
}

func (s *server) Receive(from string, op kv.Op) {
	switch {
	case s.bug == "stalls" && s.env.FaultsOver() && s.sessions[from] < 0:
		return
	case op.Value == "":
		op.Value = s.values[op.Key]
	case op.Number > s.sessions[from] || s.bug == "repeats":
		s.values[op.Key], s.sessions[from] = op.Value, op.Number
	}
	if s.bug == "stalls" && s.env.Uptime().Seconds() > 13 {
		s.sessions[from] = -1
	}
	s.env.Send(from, op)
}

func store(t *testing.T, bug string, faults ...simtest.Fault) simtest.Test[kv.Op] {
	servers := []string{"s"}
	return simtest.Test[kv.Op]{Servers: servers, Clients: []string{"a", "b"}, Model: kv.Model(), Faults: append([]simtest.Fault{}, faults...), Seeds: 30, Out: t.TempDir(),
		Start: func(env *simtest.Env[kv.Op]) (simtest.Node[kv.Op], error) {
			if env.Name == "s" {
				return &server{env, bug, map[string]string{}, map[string]int{}}, nil
			}
			return kv.Start(env, kv.Config[kv.Op]{Servers: servers,
				Request: func(op kv.Op) kv.Op { return op },
				Answer:  func(op kv.Op) *kv.Op { return &op }})
		},
		Eventually: func(running map[string]simtest.Node[kv.Op]) error { return running["a"].(*kv.Client[kv.Op]).Progress() }}
}

func TestACorrectStorePasses(t *testing.T) {
	store(t, "", simtest.MessageFaults, simtest.Partition, simtest.Pause).Run(t)
}

func TestWrongStoresFail(t *testing.T) {
	t.Setenv("SIMTEST_SHRINK", "200")
	for name, c := range map[string]struct {
		test simtest.Test[kv.Op]
		want string
	}{
		"forgets in a crash":       {store(t, "", simtest.Crash), "model/not-linearizable"},
		"applies a put twice":      {store(t, "repeats", simtest.MessageFaults), "model/not-linearizable"},
		"stalls after it recovers": {store(t, "stalls"), "a gets no answer to"},
	} {
		t.Run(name, func(t *testing.T) {
			err := c.test.Search(t)
			if f, found := errors.AsType[*simtest.Failure](err); !found || !strings.Contains(f.Finding, c.want) {
				t.Errorf("got %v", err)
			}
		})
	}
}

func TestAnEmptyConfigIsRefused(t *testing.T) {
	if _, err := kv.Start(nil, kv.Config[int]{}); err == nil {
		t.Error("no error")
	}
}
