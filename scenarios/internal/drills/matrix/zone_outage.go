package matrix

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"lockstep/internal/event"
	"lockstep/internal/prng"
	"lockstep/node/broker"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/harness/faultmodel"
	"lockstep/scenarios/internal/harness/setup"
	"lockstep/scenarios/internal/steps"
	"lockstep/sim"
)

var _ = harness.Register(theme, zoneOutage)

const (
	spreadZones    harness.Variant = "master-zone"
	twoControllers harness.Variant = "two-controllers"
	wholeSet       harness.Variant = "whole-set"
)

// darkZone is what A9 saw of the outage.
type darkZone struct {
	nodes        []string
	reasons      string // the surviving controllers' failed conditions
	sparesMaster bool
}

var zoneOutage = steps.Scripted(outage+6*time.Second, loseZone, harness.Drill{
	ID: "A9", Name: "zone-outage", Brief: "The master's zone loses power", Modes: anyMode,
	Outlasts: true,
	Waits:    (*harness.Setup).SilentPoll,
	Economy:  harness.EarlyFaults | harness.ShortPhases,
	Story:    "The master's zone loses power, and later returns at once with its old files. With one broker, controller and name server in each zone the group fails over. With two controllers or the whole SyncStateSet in that zone it stays down and says why.",
	Variants: []harness.Variant{spreadZones, twoControllers, wholeSet},
	Pin: func(rnd *prng.Source, s *harness.Setup) {
		s.Zones, s.Controllers, s.Namesrvs, s.NotCatchup = 3, 3, 3, 3*time.Second
		if s.Is(spreadZones) {
			drawMode(rnd, s)
		}
	},
	Needs: func(s *harness.Setup) string {
		if s.Is(spreadZones) {
			return steps.Unless(s.Zones > 0, "at least one zone")
		}
		return cmp.Or(needsControllers(s), steps.Unless(s.Zones >= 3 && s.Replicas == 3 && s.Controllers == 3 && steps.SparesOne(s) && !s.Unclean,
			"three zones, controllers and replicas, one replica to spare and clean elections, or variant=master-zone"))
	},
	Begin: steps.RebuildDiverged,
	Assertions: []harness.Assertion{
		steps.Assert("placement decides", "writes resume exactly if a controller majority, a name server, a proxy if clients need one, and enough in-sync replicas are in other zones", placementDecides),
		steps.Assert("refuses with the reason", "nobody is elected, and a surviving controller names what is missing", func(r *harness.Run) string {
			reasons, want := harness.State[darkZone](r).reasons, "leader"
			if r.Setup.Is(wholeSet) {
				want = harness.GroupName(0)
			}
			return cmp.Or(steps.Never(event.Elected)(r), steps.Unless(strings.Contains(reasons, want), "the controllers say: "+reasons))
		}, twoControllers, wholeSet),
		steps.Assert("the zone returns as followers", "after a failover no returning broker takes the master's role, except a preferred leader", returnsAsFollowers),
		steps.AllRejoin, steps.PromisedLoss, reportsState(zoneState),
	},
})

func loseZone(r *harness.Run, lasts time.Duration) {
	probe(r, lasts)
	dark, master, wait := harness.State[darkZone](r), r.One("@master/a"), time.Duration(0)
	if zone := r.Setup.MasterZone; zone > 0 { // brokers are alike, so this equals an election of the one in that zone
		r.SwapZones(master, harness.BrokerNode(0, zone-1))
	}
	switch r.Setup.Variant {
	case twoControllers:
		r.Colocate(steps.Others(r.Resolve("@controllers"), r.Resolve("@zone/"+master)...)[0], master)
	case wholeSet:
		wait = r.Setup.NotCatchup + r.Setup.CheckSet + time.Second
		r.Colocate(r.One("@slave/a/0"), master)
		r.Sever(sim.Cut, wait+time.Second, []string{master}, r.Resolve("@slave/a/1"))
	}
	dark.nodes = r.Resolve("@zone/" + master)
	if zone := r.Setup.FailedZone; zone > 0 {
		dark.nodes = r.InZone(zone)
	}
	dark.sparesMaster = !slices.Contains(dark.nodes, master)
	cutPower := func() { r.Strike(sim.PowerLoss, lasts-wait, dark.nodes...) }
	outside := steps.Others(r.Resolve("@brokers/a"), dark.nodes...)
	awaitsSlaves := setup.ContractOf(&r.Setup).HealthyHolders() > 1
	switch {
	case dark.sparesMaster:
		r.After(wait, cutPower)
	case r.Setup.FailedZone > 0 && awaitsSlaves: // a lag inside the zone would stop the acknowledgements that the outage can take
		r.After(wait, func() { steps.WithLagOf(r, outside, cutPower) })
	default:
		r.After(wait, func() { steps.WithLag(r, cutPower) })
	}
	r.After(lasts, func() { dark.reasons = steps.Complaints(r, r.Resolve("@controllers")...) })
}

func placementDecides(r *harness.Run) string {
	if r.Setup.Is(wholeSet) || lacksProxies(r) { // of the former, the broker that is left was out of sync
		return steps.WritableIf(r, false)
	}
	dark := harness.State[darkZone](r)
	running := func(role string) int { return len(steps.Others(r.Resolve(role), dark.nodes...)) }
	left := faultmodel.Left{
		Master: faultmodel.MasterGone, Slaves: running("@brokers/a"),
		Controllers: running("@controllers"), NoNamesrv: running("@namesrvs") == 0,
	}
	if dark.sparesMaster {
		left.Master = faultmodel.MasterRuns
		left.Slaves--
	}
	return steps.WritableAsPredicted(r, left)
}

// lacksProxies reports whether the clients go through proxies, and the outage leaves none.
func lacksProxies(r *harness.Run) bool {
	return r.Setup.Proxies > 0 && len(steps.Others(r.Setup.ProxyNodes(), harness.State[darkZone](r).nodes...)) == 0
}

// lacksControllers reports whether the outage leaves the controllers without a majority.
func lacksControllers(r *harness.Run) bool {
	left := steps.Others(r.Resolve("@controllers"), harness.State[darkZone](r).nodes...)
	return r.Setup.Mode == broker.ModeController && len(left) <= r.Setup.Controllers/2
}

func returnsAsFollowers(r *harness.Run) string {
	if r.Judge.Marks[steps.Writable] == 0 {
		return harness.Moot
	}
	e, took := r.Judge.First(event.Serving, func(e event.Event) bool {
		return steps.GroupIs(e, 0) && e.At > r.Stamp(steps.FaultEnded) && !isPreferredLeader(&r.Setup, e.Node)
	})
	return steps.Unless(!took, e.Node+" became master")
}

// isPreferredLeader reports whether some member of the first group hands the leadership over to the node.
func isPreferredLeader(s *harness.Setup, node string) bool {
	if s.Mode != broker.ModeDLedger {
		return false
	}
	id := s.View().Broker(node).DLegerSelfID
	for b := range s.Replicas {
		if s.View().Broker(harness.BrokerNode(0, b)).PreferredLeaderID == id {
			return true
		}
	}
	return false
}
