package simtest

import (
	"cmp"
	"errors"
	"fmt"
	"runtime/debug"
	"slices"
	"strings"
	"time"

	"lockstep/checker"
	"lockstep/sim"
)

// steadyAfter is how long a server must stay up to count as running. One that exits sooner is in a crash loop.
const steadyAfter = time.Second

// endOfFaults is when the last phase begins. A plan that was edited may have faults after its duration.
func endOfFaults(plan *sim.Plan, duration time.Duration) time.Duration {
	end := warmUp + duration
	limit := end + coolDown
	for _, f := range plan.Faults {
		if at := time.Duration(f.When.At + f.When.Delay); at < limit {
			end = max(end, min(at+time.Duration(max(f.For, 1)), limit))
		}
	}
	return end
}

func (r *run[M]) faultsOver() bool { return r.now() >= r.faultsEnd }

// heal ends the faults, except those of an outage that the test tolerates.
func (r *run[M]) heal() {
	r.narrate("fault", "the faults are over")
	r.keepOutage()
	r.healPresent()
}

func (r *run[M]) healPresent() {
	r.world.Heal(slices.DeleteFunc(slices.Clone(r.names), r.isAbsent))
	r.world.FinishDiskOps()
	if r.lanes != nil {
		r.lanes.Healed(r.now(), func(f *sim.Fault) bool {
			return !slices.ContainsFunc(r.nemesis.lasting, func(l lasting) bool { return l.fault == f })
		})
	}
}

func (r *run[M]) isAbsent(name string) bool { return slices.Contains(r.absent, name) }

// excused reports whether the checks do without a node.
func (r *run[M]) excused(name string) bool { return r.retired[name] || r.isAbsent(name) }

// mayRefuse reports whether a server is right not to run, because it may have found damage. The checks see it if it runs.
func (r *run[M]) mayRefuse(name string) bool { return r.nemesis.disks.isDamaged(name) }

// awaitRecovery judges the degraded phase, if the run has one, and then the last one.
func (r *run[M]) awaitRecovery() {
	since := r.faultsEnd
	if len(r.absent) > 0 {
		finding := r.await(since, fmt.Sprintf("the faults, without %s", strings.Join(r.absent, " and ")))
		if finding != nil && r.tolerates(r.absent) { // the members may have changed meanwhile
			finding.Name += "-degraded"
			r.findings = append(r.findings, *finding)
		}
		if len(r.findings) > 0 || r.stopped() {
			return
		}
		since = r.now()
		r.world.At(int64(since), r.endOutage)
		if !r.world.Run(int64(since + coolDown)) {
			return
		}
	}
	if finding := r.await(since, "the faults"); finding != nil {
		r.findings = append(r.findings, *finding)
	}
}

// await runs on until each node has been seen running, Eventually has held, and the Model has an
// operation to judge. It returns a finding if the phase, which began at since, is over before that.
func (r *run[M]) await(since time.Duration, after string) *checker.Finding {
	down, held := slices.Clone(r.names), r.test.Eventually == nil
	var unmet error
	waits := func() bool {
		down = slices.DeleteFunc(down, func(name string) bool { return r.excused(name) || r.mayRefuse(name) || r.steady(name) })
		if !held && len(down) == 0 {
			// Eventually may rely on every node being there.
			if running, complete := r.present(); complete {
				unmet = r.eventually(running)
				held = unmet == nil
			}
		}
		return len(down) > 0 || !held || r.test.Model != nil && len(r.history.ends) == 0
	}
	// In steps, because time alone can end the wait in a world without events.
	for limit := since + r.test.Recovery; r.now() < limit; {
		next := min(r.now()+steadyAfter/10, limit)
		if r.world.RunWhile(int64(next), waits) || r.stopped() {
			return nil
		}
	}
	waits()
	finding := &checker.Finding{Judge: "liveness", At: r.world.Now()}
	switch {
	case len(down) > 0:
		finding.Name = "not-running"
		finding.Text = fmt.Sprintf("%s does not stay up in the %v after %s; it last ended with: %s", down[0], r.test.Recovery, after, r.exits[down[0]])
	case !held:
		finding.Name = "eventually"
		finding.Text = fmt.Sprintf("%v after %s: %v", r.test.Recovery, after, cmp.Or(unmet, errNeverAllUp))
	default:
		return nil
	}
	return finding
}

// present are the running nodes that are not excused. It reports whether none is missing.
func (r *run[M]) present() (running map[string]Node[M], complete bool) {
	running = r.running()
	for _, name := range r.names {
		if r.excused(name) {
			delete(running, name)
		} else if running[name] == nil && !r.mayRefuse(name) {
			return nil, false
		}
	}
	return running, true
}

var errNeverAllUp = errors.New("the nodes never all run at once")

func (r *run[M]) stopped() bool { return len(r.world.Findings()) > 0 || r.world.Diverged() != nil }

func (r *run[M]) steady(name string) bool {
	return r.runs(name) && (!r.scout.isServer(name) || r.machine(name).env.Uptime() >= steadyAfter)
}

func (r *run[M]) eventually(running map[string]Node[M]) error {
	defer r.catch("Eventually")
	return r.test.Eventually(running)
}

// catch makes a panic of a check a finding, as the engine does for the nodes' code. It must be deferred.
func (r *run[M]) catch(check string) {
	if p := recover(); p != nil {
		r.record.step(nil)
		r.world.Fail("", "panic", fmt.Sprintf("%s: %v%s", check, p, panicFrames(string(debug.Stack()))))
	}
}
