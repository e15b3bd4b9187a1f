package sim

import (
	"cmp"
	"fmt"
	"time"
)

// slowExitShare says when a slow exit is noted: if it took more than one such part of a stop's time.
const slowExitShare = 10

// downtime compares the time for which a node was down with what its fault asked for. A process may
// exit late, and another fault may hold up its restart. For any other exposure the result is Applied.
func (o *Outcomes) downtime(x *exposure) Outcome {
	if !x.fault.Kind.keepsDown() {
		return Outcome{Result: Applied}
	}
	survived := x.fault.Kind == Stop && x.first.Node.Running && x.last.Node == x.first.Node
	var heldUp string
	for _, other := range o.byPlace[x.Place] {
		if !other.holdsUpRestartAfter(x) {
			continue
		}
		pausedOldProcess := other.fault.Kind == Pause && x.first.Node.Running && other.fault.began() <= x.fault.began()
		switch {
		case survived && o.heldToTheEnd(other, x):
			return x.neverExited()
		case pausedOldProcess && x.fault.Kind.kills(): // on a real host, the pause would have ended with its process
			return Outcome{
				Result: CutShort,
				Reason: x.Node + " did not restart on time, because the pause of the killed process held up the new one",
				Remedy: `shorten the pause's "for", so that it ends before the restart`,
			}
		}
		heldUp = fmt.Sprintf("the %s of %s held up its restart", other.fault.Kind, x.Node)
	}
	if survived {
		return appliedBut(x.Node + " had not exited when the stop ended, so it was not kept down")
	}
	return appliedBut(cmp.Or(heldUp, x.slowExit()))
}

// heldToTheEnd reports whether hold kept the process that a stop has signalled until the fault phase was over.
// The healing may leave its node out.
func (o *Outcomes) heldToTheEnd(hold, stop *exposure) bool {
	if hold.ending == "" {
		return o.read(hold.fault.Kind, hold.Place).Node == stop.first.Node
	}
	return hold.ending == byHealing && hold.last.Node == stop.first.Node
}

// holdsUpRestartAfter reports whether x kept its node from starting when another fault there ended.
func (x *exposure) holdsUpRestartAfter(ended *exposure) bool {
	kind := x.fault.Kind
	blocksStart := kind.keepsDown() || kind == Pause || kind == Suspend || kind == DiskStall
	restartDue := ended.ending == byScenario || ended.ending == byStart
	outlasts := x.ending == "" || x.endedAt > ended.endedAt
	endsTogether := x.fault.For > 0 && x.fault.began()+x.fault.For <= ended.endedAt
	return blocksStart && restartDue && x.fault.began() <= ended.endedAt && outlasts && !endsTogether
}

// slowExit is the note for a process that has spent much of its fault's time on exiting, or "".
func (x *exposure) slowExit() string {
	took, lasted := x.last.ExitedAt-x.fault.began(), x.endedAt-x.fault.began()
	if took <= lasted/slowExitShare {
		return ""
	}
	return fmt.Sprintf("%s took %v of that time to exit", x.Node, time.Duration(took).Round(time.Millisecond))
}

func (x *exposure) neverExited() Outcome {
	return noEffect(x.Node+" did not exit in the fault phase", `end its pause or stall earlier, or raise "duration"`)
}
