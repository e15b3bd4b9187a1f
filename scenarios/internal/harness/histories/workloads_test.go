package histories

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"lockstep/checker"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness/load"
	"lockstep/scenarios/internal/harness/setup"
	"lockstep/scenarios/internal/harness/workload"
	"lockstep/storage"
)

// flaw is a way in which a server goes wrong, and the findings that it must get.
type flaw struct {
	name  string
	want  string
	plant func(s *server)
}

// judgeWorkload runs a workload against a correct server, where it must reach a mark, and against each flaw.
func judgeWorkload(t *testing.T, shape func(*setup.Setup), run func(*server), mark string, flaws []flaw) {
	cases := []testCase{{"correct", accepted, func(h *history) {
		run(h.newServer())
		h.reached(mark)
	}}}
	for _, f := range flaws {
		cases = append(cases, testCase{f.name, f.want, func(h *history) {
			s := h.newServer()
			f.plant(s)
			run(s)
		}})
	}
	judgeAll(t, shape, cases)
}

func named(workload string) func(*server) { return func(s *server) { s.run(workload) } }

func commitsEverything(s *server) {
	s.override(wire.ReqEndTransaction, "commitOrRollback", fmt.Sprint(int32(wire.TransactionCommit)))
}

func TestBatchesWorkload(t *testing.T) {
	judgeWorkload(t, oneBroker, named("batches"), "batch read back", []flaw{
		{"another message", "wrong-message", func(s *server) { s.garble(wire.ReqPull, "batched-", "botched-") }},
		{"another offset", "wrong-message", func(s *server) {
			s.before[wire.ReqPull] = func(f *wire.Frame) {
				f.Pull = new(*f.Pull) // the workload keeps its header
				f.Pull.QueueOffset++
			}
		}},
	})
}

func TestPopWorkload(t *testing.T) {
	judgeWorkload(t, oneBroker, named(workload.PopWorkload), workload.PopJudged, []flaw{
		{"another message", "vanished wrong-message", func(s *server) { s.garble(wire.ReqPop, "popped-", "pipped-") }},
		{"messages are passed over", "vanished", func(s *server) { s.override(wire.ReqPop, "exp", "no-such-tag") }},
		{"a success without messages", "never-returns wrong-message", func(s *server) {
			s.always(wire.ReqPop, successWith(wire.PopResponse{}))
		}},
		{"nothing is delivered", "never-returns", func(s *server) { s.always(wire.ReqPop, response(wire.CodeSystemBusy)) }},
	})
}

func TestConsumerTypeWorkload(t *testing.T) {
	judgeWorkload(t, oneBroker, named(workload.ConsumerTypeWorkload), workload.ConsumerTypeJudged, []flaw{
		{"pulls skip messages", "never-delivered", func(s *server) {
			s.after[wire.ReqPull] = func(f *wire.Frame) { f.Body = nil }
		}},
		{"a byte behind the last message", "wrong-message", func(s *server) {
			s.after[wire.ReqPull] = func(f *wire.Frame) { f.Body = append(f.Body, 0) }
		}},
		{"a message of another topic", "wrong-message", func(s *server) {
			s.before[wire.ReqSendMessage] = func(f *wire.Frame) { f.Body = []byte("Other") }
		}},
	})
}

func TestLateCommitWorkload(t *testing.T) {
	discardsSoon := func(s *setup.Setup) {
		oneBroker(s)
		s.SetKey("transactionTimeOut", "500")
		s.SetKey("transactionCheckMax", "0")
	}
	judgeWorkload(t, discardsSoon, named(workload.LateCommitWorkload), workload.LateCommitJudged, []flaw{
		{"more copies of the first transaction", "duplicated", func(s *server) {
			s.After(10*time.Second, func() {
				for range 2 {
					f := sendRequest("DrillLate", "late-1")
					f.Send.Properties += string(storage.AppendProperty(nil, "TRAN_PREPARED_QUEUE_OFFSET", "0"))
					s.broker.do(f)
				}
			})
		}},
		{"commits do nothing", "lost", func(s *server) { s.always(wire.ReqEndTransaction, success()) }},
		{"rollbacks commit", "uncommitted", commitsEverything},
	})
}

func TestPendingWorkload(t *testing.T) {
	shape := func(s *setup.Setup) {
		oneBroker(s)
		s.UsePending(5)
	}
	run := func(s *server) {
		pending := workload.StartPending(s.Cluster)
		s.load()
		pending.Drain()
		if why := pending.Unsettled(s.broker.Broker); why != "" {
			s.t.Error(why)
		}
		s.findings = append(s.findings, pending.Judge()...)
	}
	judgeWorkload(t, shape, run, workload.PendingJudged, []flaw{
		{"delays are ignored", "early", func(s *server) {
			s.before[wire.ReqSendMessage] = func(f *wire.Frame) {
				f.Send.Properties = strings.ReplaceAll(f.Send.Properties, "DELAY", "OTHER")
			}
		}},
		{"another body", "changed", func(s *server) {
			s.before[wire.ReqSendMessage] = func(f *wire.Frame) { f.Body = []byte("other") }
		}},
		{"rollbacks commit", "uncommitted", commitsEverything},
		{"commits roll back", "lost", func(s *server) {
			s.override(wire.ReqEndTransaction, "commitOrRollback", fmt.Sprint(int32(wire.TransactionRollback)))
		}},
	})
}

// storePlainMessage stores a message of the plain load, with the key "plain".
func (s *server) storePlainMessage() {
	f := sendRequest(setup.Topic, "plain")
	f.Send.Properties += string(storage.AppendProperty(nil, "KEYS", "plain"))
	s.broker.do(f)
	s.Load.Ops = append(s.Load.Ops, checker.Op{Key: "plain"})
}

func TestKeyProbes(t *testing.T) {
	run := func(s *server) {
		s.storePlainMessage()
		post := load.NewPostman(func() {}, nil)
		s.world.clients = append(s.world.clients, post)
		workload.ProbeKeys(s.Cluster, post)
		s.load()
	}
	judgeWorkload(t, oneBroker, run, workload.KeyFound, []flaw{
		{"a stored key is denied", "denied", func(s *server) { s.always(wire.ReqQueryMessage, response(wire.CodeQueryNotFound)) }},
		{"another message", "wrong-message", func(s *server) { s.garble(wire.ReqQueryMessage, "plain", "other") }},
		{"a refusal with messages", "wrong-code", func(s *server) {
			s.after[wire.ReqQueryMessage] = func(f *wire.Frame) { f.Head.Code = wire.CodeQueryNotFound }
		}},
	})
}

func TestRegistersWorkload(t *testing.T) {
	run := func(s *server) {
		value := "0"
		s.instead[wire.ReqReadRegister] = func(*wire.Frame) wire.Frame { return successWith(wire.RegisterResponse{Value: value}) }
		s.instead[wire.ReqSwapRegister] = func(f *wire.Frame) wire.Frame {
			var swap wire.RegisterRequest
			s.must(f.Header(&swap))
			if swap.From != value {
				return response(wire.CodeInvalidRequest)
			}
			value = swap.Value
			return success()
		}
		s.Setup.Controllers = 1
		s.run("registers")
	}
	reads := func(value string) func(*server) {
		return func(s *server) {
			s.after[wire.ReqReadRegister] = func(f *wire.Frame) { f.Head.Ext.Set("value", value) }
		}
	}
	judgeWorkload(t, oneBroker, run, "register swapped", []flaw{
		{"an old value", "stale-read", reads("0")},
		{"a value that nobody wrote", "stale-read", reads("1000")},
		{"every swap succeeds", "swapped-twice", func(s *server) {
			s.after[wire.ReqSwapRegister] = func(f *wire.Frame) { f.Head.Code = wire.CodeSuccess }
		}},
	})
}
