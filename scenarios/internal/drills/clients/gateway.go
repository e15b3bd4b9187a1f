package clients

import (
	"time"

	"lockstep/checker"
	"lockstep/internal/prng"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/harness/workload"
	"lockstep/scenarios/internal/steps"
	"lockstep/sim"
)

var _ = harness.Register(theme, grpcGateway)

const (
	gatewayMaster harness.Variant = "master-kill"
	gatewayGroup  harness.Variant = "group-pause"
	gatewayProxy  harness.Variant = "proxy-kill"
)

var grpcGateway = steps.Fixed(steps.Scripted(8*time.Second, gatewayScript, harness.Drill{
	ID: "M-gateway", Name: "grpc-gateway", Brief: "gRPC consumers join during a failover",
	Economy: harness.Frugal,
	Story: "New gRPC consumers join an old topic in two broker groups, and each call goes to either of two proxies. A master or a proxy dies, " +
		"or a whole broker group is paused. Each consumer gets all that is sent after its first receive.",
	Variants:   []harness.Variant{gatewayMaster, gatewayGroup, gatewayProxy},
	Pin:        func(*prng.Source, *harness.Setup) {},
	Least:      checker.Activity{Marks: []string{workload.GatewayJudged}},
	Assertions: []harness.Assertion{steps.NoLoss},
}), func(s *harness.Setup) {
	steps.Durable(s)
	workload.FitGateway(s)
	s.All, s.Min, s.Rate, s.Workloads = true, 2, 4, []string{workload.GatewayWorkload}
})

func gatewayScript(r *harness.Run, lasts time.Duration) {
	r.After(time.Duration(steps.Choice(r, 3000))*time.Millisecond, func() {
		switch r.Setup.Variant {
		case gatewayMaster:
			r.Strike(sim.CrashExit, lasts/2, r.One("@master/b"))
		case gatewayGroup:
			r.Strike(sim.Pause, lasts/2, r.Resolve("@brokers/b")...)
		case gatewayProxy:
			r.Strike(sim.CrashExit, time.Second, harness.ProxyNode(0))
		}
	})
}
