package steps

import (
	"time"

	"lockstep/checker"
	"lockstep/internal/prng"
	"lockstep/scenarios/internal/harness"
	"lockstep/sim"
)

// flightStage begins the names of the stages that strikeInFlight makes.
const flightStage = "in-flight "

// MasterInFlight is the plan entry that loses the master of group a in the middle of a
// send: before its bytes have left the process, or milliseconds later, when they wait
// for disks and replicas.
func MasterInFlight(rnd *prng.Source, when sim.Trigger, lasts time.Duration) *sim.Fault {
	kind := harness.Pick(rnd, sim.CrashExit, sim.CrashSilent, sim.PowerLoss)
	intoSend := rnd.Between(0, int64(harness.Pick(rnd, 20*time.Microsecond, 6*time.Millisecond)))
	return MasterDiesInFlight(kind, when, lasts, time.Duration(intoSend))
}

// MasterDiesInFlight is MasterInFlight with nothing drawn.
func MasterDiesInFlight(kind sim.FaultKind, when sim.Trigger, lasts, intoSend time.Duration) *sim.Fault {
	return harness.Stage(flightStage+string(kind), when, lasts, int64(intoSend))
}

// The marks of a send that the master was in the middle of when it was lost.
const (
	FlightAppended = "in flight: on the lost master's disk"
	FlightAbsent   = "in flight: not on the lost master's disk"
)

// StageInFlight registers what the entries of masterInFlight do; Begin calls it.
func StageInFlight(r *harness.Run) {
	for _, kind := range []sim.FaultKind{sim.CrashExit, sim.CrashSilent, sim.PowerLoss} {
		r.Stage(flightStage+string(kind), func(f *sim.Fault) {
			m := r.One("@master/a")
			r.InFlight(m, time.Duration(f.Arg), func(key string) {
				if onDisk(r, m, key) {
					r.Mark(FlightAppended)
				} else {
					r.Mark(FlightAbsent)
				}
				r.Strike(kind, time.Duration(f.For), m)
			})
		})
	}
}

// onDisk reports whether a broker's log holds the message, synced or not.
func onDisk(r *harness.Run, node, key string) (found bool) {
	group, id := harness.GroupOf(node), r.IDOf(node)
	r.ScanLog(group, id, r.Truth.MinOffset(group, id), func(rec *checker.Record) { found = found || rec.Key() == key })
	return found
}
