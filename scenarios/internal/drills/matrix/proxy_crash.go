package matrix

import (
	"fmt"
	"time"

	"lockstep/internal/event"
	"lockstep/internal/prng"
	"lockstep/node/client"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/steps"
	"lockstep/sim"
)

var _ = harness.Register(theme, proxyCrash)

const (
	proxyExit      harness.Variant = "proxy-exit"
	proxyPowerLoss harness.Variant = "proxy-power-loss"
)

// openAtProxy is the key of a send that the proxy had passed on when it died.
type openAtProxy string

var proxyCrash = steps.Scripted(outage, killProxy, harness.Drill{
	ID: "A19", Name: "proxy-crash", Brief: "A proxy dies with requests open", Modes: anyMode,
	Outlasts: true,
	Waits:    (*harness.Setup).SilentPoll,
	Economy:  harness.EarlyFaults | harness.ShortPhases,
	Story:    "One of two proxies dies with long polls and a send open. The send's outcome is unknown, clients go on through the other proxy, and no message is skipped.",
	Variants: []harness.Variant{proxyExit, proxyPowerLoss},
	Pin: func(rnd *prng.Source, s *harness.Setup) {
		drawMode(rnd, s)
		s.Proxies, s.Queues, s.Profile = 2, 2, harness.Pick(rnd, client.ProfileLockstep, client.ProfileJava, client.ProfileGo)
	},
	Needs: func(s *harness.Setup) string { return steps.Unless(s.Proxies > 0, "a proxy") },
	Assertions: []harness.Assertion{
		steps.Assert("the open send is unknown", "its producer counts a try that may have been stored", func(r *harness.Run) string {
			key := string(*harness.State[openAtProxy](r))
			for i := range r.Load.Ops {
				if op := &r.Load.Ops[i]; op.Key == key && op.UnknownTries > 0 {
					return ""
				}
			}
			return fmt.Sprintf("send %q has no unknown try", key)
		}),
		steps.Assert("clients use the other proxy", "writes resume before the repair exactly if there is another proxy", func(r *harness.Run) string {
			return steps.WritableIf(r, r.Setup.Proxies > 1)
		}),
		steps.Assert("the master stays", "no broker changes its role", steps.Never(event.Demoted)),
		steps.NoLoss, reportsState(intact),
	},
})

func killProxy(r *harness.Run, lasts time.Duration) {
	probe(r, lasts)
	kind := sim.CrashExit
	if r.Setup.Is(proxyPowerLoss) {
		kind = sim.PowerLoss
	}
	r.OnProxiedSend(func(proxy, key string) {
		*harness.State[openAtProxy](r) = openAtProxy(key)
		r.Strike(kind, lasts, proxy)
	})
}
