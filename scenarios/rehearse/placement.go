package rehearse

import (
	"cmp"
	"math"
	"strconv"
	"time"

	"lockstep/node/broker"
	"lockstep/scenarios"
	"lockstep/scenarios/internal/harness/setup"
)

// placement says where the master is when a fault strikes, and in which phase the timers are.
type placement struct {
	master, failed int    // the zone that has the master, and the one that fails; from 1, or 0 for other faults
	first          string // the broker that is elected first, if the brokers differ
	worstPhase     bool
	shift          time.Duration
}

func (p placement) settings() (out []scenarios.Option) {
	if p.master > 0 {
		out = []scenarios.Option{{Name: "masterZone", Value: strconv.Itoa(p.master)}, {Name: "failedZone", Value: strconv.Itoa(p.failed)}}
	}
	if p.first != "" {
		out = append(out, scenarios.Option{Name: p.first + ".brokerElectionPriority", Value: strconv.Itoa(math.MinInt32)})
	}
	if p.worstPhase {
		out = append(out, scenarios.Option{Name: setup.WorstPhaseOption, Value: "true"})
	}
	if p.shift > 0 {
		out = append(out, scenarios.Option{Name: setup.FaultShiftOption, Value: p.shift.String()})
	}
	return out
}

func (p placement) compare(q placement) int {
	return cmp.Or(cmp.Compare(p.master, q.master), cmp.Compare(p.failed, q.failed), cmp.Compare(p.first, q.first), cmp.Compare(p.shift, q.shift))
}

// placeMasters runs a fault once for each kind of broker that the controllers can elect, so that no seed chooses among them.
func placeMasters(s *scenarios.Setup, f *Fault) {
	unlike := s.UnlikeMasters()
	if s.Mode != broker.ModeController || len(unlike) == 0 {
		return
	}
	var all []placement
	for _, p := range f.cases() {
		for _, p.first = range unlike {
			all = append(all, p)
		}
	}
	f.placements = all
}

// placeZones lets each zone that has a server fail, with the master in each zone that has a broker. Zones
// differ in what else they hold, so a seed must not choose among them. The placements that take the
// master go to own, and the rest to the fault that it returns.
func placeZones(s *scenarios.Setup, own *Fault) *Fault {
	other := &Fault{
		ID: otherZone, Name: "Another zone loses power", Single: true, Remedy: own.Remedy,
		Formula: withSilentPoll(s, proxyFormula(s)), row: own.row, settings: own.settings,
	}
	other.row.Failover = false
	for master := 1; master <= min(s.Zones, s.Replicas); master++ {
		for failed := 1; failed <= min(s.Zones, max(s.Replicas, s.Controllers, s.Namesrvs, s.Proxies)); failed++ {
			f := other
			if failed == master {
				f = own
			}
			f.placements = append(f.placements, placement{master: master, failed: failed})
		}
	}
	if len(other.placements) == 0 {
		other.LeftOut = "needs servers in two zones"
	}
	return other
}
