package simtest

import (
	"time"

	"lockstep/sim"
)

// Phase is a part of a run.
type Phase int

// The phases, in their order.
const (
	Faulty   Phase = iota // the warm-up and the faults
	Degraded              // the faults are over, but servers that the test tolerates stay down or cut off
	Healed                // all servers are back
)

// Phase is the present one. Like FaultsOver, it is for the load and the checks. A run may skip Degraded.
func (e *Env[M]) Phase() Phase {
	switch r := e.m.run; {
	case !r.faultsOver():
		return Faulty
	case len(r.absent) > 0:
		return Degraded
	}
	return Healed
}

// lasting is a fault that may stay through the degraded phase.
type lasting struct {
	fault   *sim.Fault
	strike  *aimed
	victims []string
}

// keepOutage ends the lasting faults that the test does not tolerate, and notes the victims of the others.
func (r *run[M]) keepOutage() {
	for _, l := range r.nemesis.lasting {
		absent := union(r.absent, l.victims)
		if len(l.victims) > 0 && r.tolerates(absent) {
			r.absent = absent
		} else {
			l.strike.refused = true
			r.world.EndFault(l.fault)
		}
	}
}

// tolerates asks the test. A damaged server may be of no use to the others, so it counts as absent.
func (r *run[M]) tolerates(absent []string) bool {
	defer r.catch("Tolerates")
	return r.test.Tolerates != nil && r.test.Tolerates(union(absent, r.nemesis.disks.damaged))
}

// endOutage begins the last phase after a degraded one.
func (r *run[M]) endOutage() {
	r.narrate("fault", "all servers are back")
	r.absent = nil
	for _, l := range r.nemesis.lasting {
		r.world.EndFault(l.fault)
	}
	r.healPresent()
}

// outage draws the last episode of a seed, after which a server does not come back. It begins at a time.
func (d drawing) outage(at time.Duration) []strike {
	final := strike{at: at, stay: true, heal: true, effect: drop, left: []target{leader}, right: []target{rest}}
	if kind := oneOf(d.rnd, d.among(ofOutages)...); kind != Partition {
		kill := d.fault([]Fault{kind})
		final.effect, final.arg, final.right = kill.effect, kill.arg, nil
	}
	if d.rnd.Chance(1, 4) { // any server, in the middle of something
		final.left = []target{oneOf(d.rnd, leader, actor, follower)}
		if len(d.servers) > 4 && d.rnd.Chance(1, 2) {
			final.left = append(final.left, follower2)
		}
		return []strike{final.when(oneOf(d.rnd, onRole, onElected, onRareSend, onRareWrite, onAnswer), d.nth(), 0)}
	}
	// The leader goes as a follower returns that has missed some changes, so the rest depends on that one.
	laggard := d.fault(silencing, oneOf(d.rnd, rareRole, rareRole, follower, follower2))
	laggard.at, laggard.lasts, laggard.heal = at, 0, true
	final.at += millis(d.rnd, 0, d.outageSpan())
	return []strike{laggard, final}
}

// outageSpan is the longest time from the begin of the last episode to its lasting fault.
func (d drawing) outageSpan() time.Duration { return d.duration * 2 / 5 }
