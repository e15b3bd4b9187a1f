package harness

import (
	"slices"
	"time"

	"lockstep/checker"
	"lockstep/internal/prng"
)

const (
	// ChainPrefix marks the plan entries of a dense run. They act in plan order and have no time of their own.
	ChainPrefix = StagePrefix + "then "
	// BudgetExceeded marks a run in which a fault destroyed every copy of acknowledged bytes on purpose.
	BudgetExceeded = "power lost on every page cache"

	denseOption = "dense"
	// longShare: of a drill with a dense form, one seed in this many keeps the long form.
	longShare = 32
)

// condense gives a drawn setup the drill's dense form. A plan says for itself which form it has.
func (s *Setup) condense(d *Drill, seed uint64, o RunOptions) {
	if d.Dense == nil || o.Plan != nil {
		return
	}
	rnd := prng.New(prng.Hash(seed, prng.HashString(denseOption)))
	dense := *s
	dense.Dense, dense.Daemons = !rnd.Chance(1, longShare), slices.Clone(s.Daemons)
	d.Dense(rnd, &dense)
	trial := dense // settings that contradict the short timers get the long form
	for _, x := range o.Settings {
		if trial.Apply(x.Name, x.Value) != nil {
			return
		}
	}
	trial.Clamp(o.Settings...)
	if trial.Dense && (len(o.Settings) == 0 || trial.Validate() == nil) {
		*s = dense
	}
}

// director is a drill's own fault phase.
type director struct{ play func() }

// Direct replaces the fault phase of fixed length with play, which runs the world itself.
func (r *Run) Direct(play func()) { State[director](r).play = play }

// runFaults runs the fault phase, and reports whether the world found nothing.
func (r *Run) runFaults() bool {
	if play := State[director](r).play; play != nil {
		play()
		return len(r.World.Findings()) == 0
	}
	return r.World.Run(Ready + r.chaos())
}

// runCalm puts some load on the healed cluster, so that "after" is not one message.
func (r *Run) runCalm() bool {
	if r.Setup.Dense {
		return r.AwaitSends(r.Drill.Least.After)
	}
	return r.World.Run(r.World.Now() + int64(10*time.Second))
}

// RecoveryBound is how long a recovery may take under the run's options, in nanoseconds.
func (r *Run) RecoveryBound() int64 { return r.bound() }

// Burst makes every producer send one extra message now.
func (r *Run) Burst() {
	r.Load.bursts++
	for i := range r.Setup.Clients {
		r.World.Wake(ProducerNode(i))
	}
}

// AwaitSends runs until n new sends of several producers have succeeded, or the recovery bound has passed. It
// reports whether the world found nothing.
func (r *Run) AwaitSends(n int) bool {
	first, limit := len(r.Load.Ops), r.World.Now()+r.bound()
	producers := map[int]bool{}
	for round, done := 0, 0; (done < n || len(producers) < minClients) && r.World.Now() < limit && !r.anyDownForGood(); round++ {
		if round*r.Setup.Clients < n {
			r.Burst()
		}
		if !r.World.Run(r.World.Now() + int64(200*time.Millisecond)) {
			return false
		}
		done = 0
		for i := first; i < len(r.Load.Ops); i++ {
			if op := &r.Load.Ops[i]; op.Kind == checker.Send && op.Status == checker.Done {
				done, producers[op.Client] = done+1, true
			}
		}
	}
	return true
}
