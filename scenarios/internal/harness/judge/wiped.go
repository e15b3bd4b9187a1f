package judge

import (
	"lockstep/checker"
	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/node/controller"
	"lockstep/scenarios/internal/harness/setup"
)

// ControllersWiped notes that all controllers have lost their disks.
func (j *Judge) ControllersWiped() {
	for _, g := range j.truth.groups {
		g.wiped = max(g.wiped, g.last.Epoch)
	}
	j.forgetRecords()
}

// UnelectedSinceWipe reports whether wiped controllers have yet to elect a master for a group that had one.
func (t *Truth) UnelectedSinceWipe(group string) bool { return t.Group(group).wiped > 0 }

func (j *Judge) forgetRecords() {
	j.truth.Forgotten()
	j.Invariants.Forget()
}

// forgetUnknownEpochs lets the first election of wiped controllers use an epoch again that no broker could report (P17).
// The earlier elections from that epoch on have never come into force, and are forgotten. It reports whether e is such
// an election. A broker that still acts on an earlier one is judged as one without authority.
func (j *Judge) forgetUnknownEpochs(e event.Event) bool {
	if e.Kind != event.Elected || !setup.IsController(e.Node) {
		return false
	}
	g := j.truth.Group(e.Group)
	usedBefore := e.Epoch <= g.wiped
	g.wiped = 0
	if !usedBefore || e.Epoch <= j.knownEpoch(g) {
		j.Checks.Made(checker.NewEpoch)
		return false
	}
	g.last, g.seen = &controller.Record{}, 0
	j.Invariants.ForgetElections(e.Group, e.Epoch)
	Exempt(j, UnknownEpoch)
	return true
}

// knownEpoch is the highest epoch that a broker has begun to lead, or that a running one has heard of.
func (j *Judge) knownEpoch(g *groupTruth) ha.MasterEpoch {
	known := g.begun
	for i := range j.setup.Brokers() {
		known = max(known, j.broker(setup.BrokerNode(setup.GroupIndex(g.name), i)).role)
	}
	return known
}
