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
