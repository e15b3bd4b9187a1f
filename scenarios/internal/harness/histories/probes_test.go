package histories

import (
	"testing"

	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness/workload"
)

func TestProbes(t *testing.T) {
	const finding = "never-succeeds"
	refuses := func(code int32) flaw {
		return flaw{"refuses " + wire.RequestName(code), finding, func(s *server) { s.always(code, response(wire.CodeSystemBusy)) }}
	}
	for name, wrong := range map[string]flaw{
		"batches":     refuses(wire.ReqSendBatch),
		"late-commit": refuses(wire.ReqEndTransaction),
		"pop":         refuses(wire.ReqChangeInvisible),
		"locks":       {"grants nothing", finding, func(s *server) { s.always(wire.ReqLockBatch, response(wire.CodeSuccess)) }},
	} {
		run := func(s *server) {
			s.Setup.Workloads = []string{name}
			s.Healing, s.Load.Stopped = true, true
			workload.Start(s.Cluster).Probe()
		}
		t.Run(name, func(t *testing.T) { judgeWorkload(t, oneBroker, run, workload.Probed, []flaw{wrong}) })
	}
}

// A probe makes attempts until one succeeds. A later attempt must not hide what an earlier one has met.
func TestProbeOfADialogueHidesNoWrongAnswer(t *testing.T) {
	run := func(s *server) {
		s.Setup.Workloads = []string{"letters"}
		s.Healing, s.Load.Stopped = true, true
		workload.Start(s.Cluster).Probe()
	}
	once := func(change func(answer *wire.Frame)) func(*server) {
		return func(s *server) {
			s.after[wire.ReqGetMaxOffset] = func(f *wire.Frame) {
				change(f)
				delete(s.after, wire.ReqGetMaxOffset)
			}
		}
	}
	judgeWorkload(t, oneBroker, run, workload.Probed, []flaw{
		{"one refusal", accepted, once(func(f *wire.Frame) { f.Head.Code = wire.CodeSystemBusy })},
		{"one wrong answer", "wrong-answer", once(func(f *wire.Frame) { *f = successWith(wire.OffsetResponse{}) })},
		{"one late wrong answer that follows no heartbeat", "wrong-answer", func(s *server) {
			once(func(f *wire.Frame) {
				*f = successWith(wire.OffsetResponse{})
				s.world.now += int64(s.Setup.View().Masters()[0].ClientExpiry)
			})(s)
		}},
	})
}

func TestOnlyAnExpiredHeartbeatExcusesAWrongAnswer(t *testing.T) {
	run := func(s *server) {
		s.Setup.Workloads = []string{"scrape"}
		s.Healing, s.Load.Stopped = true, true
		workload.Start(s.Cluster).Probe()
	}
	answersWrongly := func(expired bool) func(*server) {
		return func(s *server) {
			s.after[wire.ReqPull] = func(f *wire.Frame) {
				f.Body = nil
				if expired {
					s.world.now += int64(s.Setup.View().Masters()[0].ClientExpiry)
				}
				delete(s.after, wire.ReqPull)
			}
		}
	}
	judgeWorkload(t, oneBroker, run, workload.Probed, []flaw{
		{"while the heartbeat counts", "wrong-answer", answersWrongly(false)},
		{"once it has expired", accepted, answersWrongly(true)},
	})
}
