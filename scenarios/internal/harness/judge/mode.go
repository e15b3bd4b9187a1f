package judge

import (
	"lockstep/checker"
	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/node/broker"
	"lockstep/node/controller"
	"lockstep/scenarios/internal/harness/setup"
	"lockstep/sim/testbed/report"
)

// Without controllers there is no committed record and no identity file. The judges then
// number brokers by their node names, count every replica as a member, and take as master
// whoever began to serve last.

// servesUnelected records a master that no controller elected.
func (j *Judge) servesUnelected(e event.Event) checker.Promotion {
	g, id, all := j.truth.Group(e.Group), j.truth.ID(e.Node), j.truth.Brokers(e.Group)
	p := checker.Promotion{Group: e.Group, Master: id, Epoch: e.Epoch, Electable: all, At: e.At}
	if j.truth.mode == broker.ModeClassic {
		p.Unclean, p.Electable = true, j.classicChoice(e.Group, id, g.last.Master)
	}
	g.sets[e.Epoch] = all
	if e.Epoch >= g.last.Epoch {
		g.last = &controller.Record{Master: id, Epoch: e.Epoch, Set: all}
	}
	j.Roles = append(j.Roles, report.RoleChange{
		At: report.Seconds(e.At), Group: e.Group, Master: int64(id), Epoch: int32(e.Epoch), Set: all.String(), Why: "serves",
	})
	j.Led[e.Group] = max(j.Led[e.Group], e.Epoch)
	return p
}

// classicChoice lists whose logs the operator could choose from. A master that restarts
// has only its own; a promotion has those of the running brokers.
func (j *Judge) classicChoice(group string, master, before ha.BrokerID) ha.IDs {
	choice := ha.NewIDs(master)
	for _, id := range j.truth.Brokers(group) {
		if master != before && j.truth.up(j.truth.Node(group, id)) {
			choice = choice.With(id)
		}
	}
	return choice
}

// SetMode changes the mode in which brokers start, for a migration. A setup of controller
// mode runs classic mode with ASYNC_MASTER.
func (j *Judge) SetMode(mode broker.Mode) {
	j.truth.mode = mode
	s := *j.setup
	if mode != s.Mode {
		s.Mode, s.All, s.Count, s.Min = mode, false, 1, 1
	}
	for g := range s.Groups {
		j.Ledger.SetPolicy(setup.GroupName(g), s.Policy())
	}
}
