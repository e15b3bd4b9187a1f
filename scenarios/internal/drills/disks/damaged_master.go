package disks

import (
	"time"

	"lockstep/internal/event"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/steps"
)

var _ = harness.Register(theme, damagedMaster)

var damagedMaster = healthDrill(harness.Drill{
	ID: "M-damaged-master", Name: "damaged-master", Brief: "A master with a rotten record hands over",
	Economy: harness.Frugal,
	Story:   "An old record rots on the master and on one slave, and a new consumer asks for it. Neither can open a connection to fetch a copy. The master hands over once, to the replica with the whole copy.",
	Assertions: []harness.Assertion{successorWrites, electionsAfterFault(1),
		{Name: "the whole copy leads", Text: "the elected broker finds no damage", Check: func(r *harness.Run) string {
			elected, _ := steps.ElectionAfter(r, r.Stamp("sick"))
			if e, ok := r.Judge.First(event.DamageFound, steps.OfBroker(elected.Broker)); ok {
				return e.Node + " was elected: " + e.Text
			}
			return ""
		}},
	},
}, func(r *harness.Run) {
	steps.RotUnrepairable(r, sickFor, 9*time.Second, r.Aim(r.One("@master/a")), r.One("@slave/a/0"))
})
