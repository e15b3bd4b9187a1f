package harness

import (
	"slices"
	"time"

	"lockstep/scenarios/internal/harness/setup"
	"lockstep/sim"
)

// LoadStage is the stage of a plan that changes the rate of the load.
const LoadStage = "rate"

// LoadStep is the plan entry of StepLoad.
func LoadStep(when sim.Trigger, lasts time.Duration, rate int) *sim.Fault {
	return Stage(LoadStage, when, lasts, int64(rate))
}

// loadSteps holds the rates of the steps that are in force, oldest first.
type loadSteps struct {
	rates   []*int
	changes []RateChange
}

// RateChange says how many messages a second the producers send from an instant on.
type RateChange struct {
	At   int64
	Rate int
}

// RateChanges lists what the steps of load have done so far.
func RateChanges(r *Run) []RateChange { return State[loadSteps](r).changes }

// StepLoad makes the producers send so many messages a second in all. The step ends after lasts, unless that
// is 0, and with the fault phase at the latest. Of steps that overlap, the one that began last counts.
func (r *Run) StepLoad(rate int, lasts time.Duration) {
	if rate < 1 || rate > setup.MaxRate {
		r.Fail("plan", "stale", "a step of load has the rate %d, which is not in 1..%d", rate, setup.MaxRate)
		return
	}
	if r.Judge.FirstFault == 0 { // the step may be all that happens
		r.MeasureFromNow()
	}
	steps := State[loadSteps](r)
	r.setLoadSteps(append(steps.rates, &rate))
	if lasts > 0 {
		r.After(lasts, func() {
			r.setLoadSteps(slices.DeleteFunc(steps.rates, func(other *int) bool { return other == &rate }))
		})
	}
}

// stageLoadSteps lets any plan have steps of load.
func (r *Run) stageLoadSteps() {
	r.Stage(LoadStage, func(f *sim.Fault) { r.StepLoad(int(f.Arg), time.Duration(f.For)) })
}

func (r *Run) setLoadSteps(rates []*int) {
	steps := State[loadSteps](r)
	if len(steps.rates) == 0 && len(rates) == 0 {
		return // waking the producers would change runs that have no steps
	}
	steps.rates = rates
	rate := r.Setup.Rate
	if len(rates) > 0 {
		rate = *rates[len(rates)-1]
	}
	steps.changes = append(steps.changes, RateChange{r.World.Now(), rate})
	r.Load.SetInterval(time.Second * time.Duration(r.Setup.Clients) / time.Duration(rate))
	for i := range r.Setup.Clients {
		r.World.Wake(ProducerNode(i))
	}
}
