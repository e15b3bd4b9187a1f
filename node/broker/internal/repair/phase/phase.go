// Package phase says how far a broker's start has come, and whether the broker may go on.
//
// A Phase has a state. In the three states that wait, the broker takes no role and only repair runs.
// Each wait has the result of the store's recovery, and a step on the way to the next recovery.
//
// An exit is no state. It is added to the present one, because the broker lives until its next Settle,
// and the parts that were never opened must stay halted until then.
package phase

import (
	"lockstep/internal/invariant"
	"lockstep/node"
	"lockstep/storage"
)

// State is what the broker does.
type State uint8

// The states.
const (
	// New is a broker that has not seen its store yet.
	New State = iota
	// AtHole waits for a copy of the record at which the store's recovery has stopped (R3).
	// Only another recovery leads on.
	AtHole
	// Moved asks the address at which the store last ran whether it still runs there (P18).
	Moved
	// BeforeLeading is a classic master that asks its slaves for a longer log (R12).
	// If it copies one, another recovery follows.
	BeforeLeading
	// Running has opened the other parts. No wait follows it.
	Running
	// Forked has found that its confirmed log contradicts its master's (R4). It exits once that is saved.
	Forked
)

func (s State) waits() bool { return s == AtHole || s == Moved || s == BeforeLeading }

// Step is how far a wait has come on its way to the next recovery.
type Step uint8

// The steps, in their order.
const (
	// Open may read and repair the log.
	Open Step = iota
	// Draining begins no disk operation, and waits for those that are under way.
	Draining
	// Closed has issued its last disk operation: a recovery, or the mark of a failed disk.
	Closed
)

// Phase is the state of one broker. The zero value is New.
type Phase struct {
	state State
	step  Step
	found *storage.Recovered
	fork  string
	exit  *node.Exit
}

// State is the present state.
func (p *Phase) State() State { return p.state }

// Step is Open outside a wait.
func (p *Phase) Step() Step { return p.step }

// Found is what recovery has found. It is nil outside a wait. A copy from a slave extends it.
func (p *Phase) Found() *storage.Recovered { return p.found }

// Hole is where recovery has stopped. It is nil unless the state is AtHole.
func (p *Phase) Hole() *storage.Hole {
	if p.state != AtHole {
		return nil
	}
	return p.found.Hole
}

// Checking reports a whole store that waits for the word of its peers.
func (p *Phase) Checking() bool { return p.state == Moved || p.state == BeforeLeading }

// Halted reports that no other part may run.
func (p *Phase) Halted() bool { return p.state != Running }

// Usable reports that the phase allows reads and repairs of the log.
func (p *Phase) Usable() bool {
	if p.state.waits() {
		return p.step == Open && p.exit == nil
	}
	return p.state == Running
}

// ForkReason says why the log cannot follow. It is "" unless the state is Forked.
func (p *Phase) ForkReason() string { return p.fork }

// Exit is nil until the broker has to end.
func (p *Phase) Exit() *node.Exit { return p.exit }

func (p *Phase) assertUnstarted() {
	invariant.That(p.state == New || p.state.waits(), "a broker in state %d starts again", p.state)
}

// Wait begins a wait on a store that has just been recovered, or follows one wait with another.
func (p *Phase) Wait(s State, found *storage.Recovered) {
	p.assertUnstarted()
	invariant.That(s.waits() && (s == AtHole) == (found.Hole != nil), "state %d is no wait for this store", s)
	p.state, p.step, p.found = s, Open, found
}

// Run opens the other parts, which already see a running broker. If that fails, the phase is as before.
func (p *Phase) Run(open func() error) error {
	p.assertUnstarted()
	before := *p
	p.state, p.step, p.found = Running, Open, nil
	err := open()
	if err != nil {
		*p = before
	}
	return err
}

// Advance moves a wait on to a step, unless it is further already.
func (p *Phase) Advance(to Step) {
	invariant.That(p.state.waits(), "a broker in state %d closes its store", p.state)
	p.step = max(p.step, to)
}

// Fork halts a running broker. It reports false if an earlier fork has done so.
func (p *Phase) Fork(reason string) (first bool) {
	if p.state == Forked {
		return false
	}
	invariant.That(p.state == Running, "a log forks in state %d", p.state)
	p.state, p.fork = Forked, reason
	return true
}

// End has the broker exit at its next Settle. The last call counts.
func (p *Phase) End(exit node.Exit) { p.exit = &exit }
