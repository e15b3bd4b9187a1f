package harness

import (
	"slices"
	"strings"

	"lockstep/node/broker"
	"lockstep/sim"
)

// Cell is one unit of fault coverage: what struck whom, and when.
type Cell struct {
	Fault sim.FaultKind `json:"fault"`
	Role  Role          `json:"role"`
	Phase Phase         `json:"phase"`
}

// Role is what a node was when a fault struck it.
type Role string

// Phase is the state of a broker group, by the view of its newest master.
type Phase string

const (
	phaseElecting  Phase = "electing"  // no running broker is master
	phasePromoting Phase = "promoting" // the master does not serve yet
	phaseBlocked   Phase = "blocked"   // it serves and is not writable
	phaseDegraded  Phase = "degraded"  // it is writable without some replica
	phaseSteady    Phase = "steady"
)

// CoveragePhases lists the phases in the order of a recovery.
func CoveragePhases() []Phase {
	return []Phase{phaseElecting, phasePromoting, phaseBlocked, phaseDegraded, phaseSteady}
}

// cover records the cells of a fault that is about to strike. A network fault counts for its smallest side.
func (r *Run) cover(f *sim.Fault) {
	nodes, cells := f.Nodes, State[[]Cell](r)
	if len(f.Sides) > 0 {
		nodes = slices.MinFunc(f.Sides, func(a, b []string) int { return len(a) - len(b) })
	}
	for _, n := range nodes {
		group := 0
		if IsBroker(n) {
			group = GroupIndex(GroupOf(n))
		}
		master, status := r.newestMaster(group)
		if c := (Cell{f.Kind, r.coverageRole(n, master, &status), r.coveragePhase(master, &status)}); !slices.Contains(*cells, c) {
			*cells = append(*cells, c)
		}
	}
}

func (r *Run) newestMaster(group int) (node string, status broker.Status) {
	for i := range r.Setup.Replicas {
		if b := r.BrokerAt(BrokerNode(group, i)); b != nil {
			if s := b.Status(); strings.Contains(s.Role, "master") && s.Epoch >= status.Epoch {
				node, status = BrokerNode(group, i), s
			}
		}
	}
	return node, status
}

func (r *Run) coverageRole(node, master string, status *broker.Status) Role {
	switch b := r.BrokerAt(node); {
	case node == master:
		return "master"
	case b != nil && (master == "" || status.Set.Has(b.Status().Self.Broker)):
		return "slave"
	case IsBroker(node):
		return "out-of-sync"
	case node[0] == 'c' && node == r.One("@leader"):
		return "leader"
	case node[0] == 'c':
		return "follower"
	case node[0] == 'n':
		return "namesrv"
	}
	return "client"
}

func (r *Run) coveragePhase(master string, status *broker.Status) Phase {
	switch {
	case master == "":
		return phaseElecting
	case !status.Serving:
		return phasePromoting
	case !status.Writable:
		return phaseBlocked
	case len(status.Set) < r.Setup.Replicas:
		return phaseDegraded
	}
	return phaseSteady
}
