package harness

import (
	"slices"
	"strconv"

	"lockstep/checker"
	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/node/broker"
	"lockstep/node/controller"
)

// Without controllers there is no committed record and no identity file. The judges then
// number brokers by their node names, count every replica as a member, and take as master
// whoever began to serve last.

// fitMode removes the controllers and their leases from a mode that has none.
func (s *Setup) fitMode() {
	s.fitDLedger()
	if s.Mode != broker.ModeController {
		s.Controllers, s.Lease, s.Unclean = 0, broker.LeaseOff, false
	}
}

// leastControllers is how many controllers the mode needs.
func (s *Setup) leastControllers() int {
	if s.Mode == broker.ModeController {
		return 1
	}
	return 0
}

// nodeNumber is 2 for the broker "a2".
func nodeNumber(node string) ha.BrokerID {
	if node == "" {
		return 0
	}
	n, _ := strconv.Atoi(node[1:]) // 0, no id, for any other name
	return ha.BrokerID(n)
}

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
	j.Roles = append(j.Roles, RoleChange{At: seconds(e.At), Group: e.Group, Master: int64(id), Epoch: int32(e.Epoch), Set: all.String(), Why: "serves"})
	j.led[e.Group] = max(j.led[e.Group], e.Epoch)
	return p
}

// runsIn reports whether a drill that drew one mode makes sense in another.
func (d *Drill) runsIn(mode, drawn broker.Mode) bool {
	return mode == drawn || d.Pure != nil || slices.Contains(d.Modes, mode)
}
