package promise

import (
	"lockstep/checker"
	"lockstep/node"
	"lockstep/node/broker"
	"lockstep/scenarios/internal/harness/setup"
	"lockstep/sim"
)

var _ = observe(func(w *Watch) sim.Observer { return &stepBudgets{w: w} })

// stepBudgets demands that no step begins a job once its budget is spent. Simulated steps take no time, so
// a long one would otherwise pass unseen. No fault excuses one.
type stepBudgets struct {
	sim.Deaf
	w *Watch
}

// OnStep judges the broker's own count, and beside it the bytes that a master has put into pull answers.
func (p *stepBudgets) OnStep(name string, work node.Work, fx *node.Effects) {
	if work.Spent >= work.Limit {
		p.w.judge.Marks["step budget spent"]++
	}
	if work.Exceeded() {
		p.w.fail("step-over-budget", "%s does work of %d bytes in one step, %d of them in its largest job; maxStepBytes is %d",
			name, work.Spent, work.Largest, work.Limit)
	}
	pulled := node.Work{Limit: work.Limit}
	for i := range fx.Sends {
		if f := &fx.Sends[i].Frame; f.PullOK != nil {
			pulled.Spent, pulled.Largest = pulled.Spent+int64(len(f.Body)), max(pulled.Largest, int64(len(f.Body)))
		}
	}
	if pulled.Spent == 0 || !setup.IsBroker(name) { // a proxy builds no answer to a pull
		return
	}
	if !p.w.skips(checker.StepBytes, pulled.Exceeded() && p.forwards(name)) && pulled.Exceeded() {
		p.w.fail("step-over-budget", "%s answers pulls with %d bytes in one step; maxStepBytes is %d", name, pulled.Spent, work.Limit)
	}
}

// forwards reports whether a broker has ever relayed requests, whose answers it does not build.
func (p *stepBudgets) forwards(name string) (ever bool) {
	b, isBroker := p.w.world.Machine(name).(*broker.Broker)
	if !isBroker {
		return true
	}
	b.Gauges(func(gauge string, value float64) {
		ever = ever || (gauge == "broker_requests_forwarded_total" && value > 0)
	})
	return ever
}
