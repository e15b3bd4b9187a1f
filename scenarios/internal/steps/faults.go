package steps

import (
	"slices"
	"time"

	"lockstep/internal/ha"
	"lockstep/scenarios/internal/harness"
	"lockstep/sim"
	"lockstep/storage"
)

// Renew gives a node an empty disk with its old identity on it.
func Renew(r *harness.Run, b string) {
	img, err := harness.EmptyBut(r.Disk(b), storage.NameIdentity)
	if err != nil {
		r.Fail("plan", "stale", "%s: %v", b, err)
		return
	}
	r.Strike(sim.CrashExit, 300*time.Millisecond, b)
	r.Lost(b, "an empty disk with the old identity is given to")
	r.Disk(b).Restore(img)
}

// narrowBytesPerSecond is the bandwidth that Narrow leaves.
const narrowBytesPerSecond = 48 << 10

// NarrowTransfer is the least time that a log up to end needs to cross the link that Narrow leaves.
func NarrowTransfer(end ha.LogOffset) time.Duration {
	return time.Duration(end) * time.Second / narrowBytesPerSecond
}

// Narrow leaves a link that carries the load of slowCatchUp and not much more.
func Narrow(r *harness.Run, a, b string) {
	r.Inject(&sim.Fault{Kind: sim.Bandwidth, Shape: sim.Split, Sides: [][]string{{a}, {b}}, Arg: narrowBytesPerSecond, For: int64(40 * time.Second)})
}

// PickKind is the n-th way to lose a process.
func PickKind(n int64) sim.FaultKind {
	return []sim.FaultKind{sim.CrashExit, sim.CrashSilent, sim.PowerLoss}[n%3]
}

// LoseMaster kills the master and, with an argument of 1, every other replica but
// the given one; in a group of two the master comes back early.
func LoseMaster(r *harness.Run, f *sim.Fault, spare string) {
	r.Mark("master lost")
	r.Note("master lost")
	gone := []string{r.One("@master/a")}
	if f.Arg%2 == 1 {
		gone = Others(r.Resolve("@brokers/a"), spare)
	}
	r.Strike(sim.CrashExit, time.Duration(f.For), gone...)
}

// Others are the nodes of a list without some.
func Others(list []string, without ...string) []string {
	return slices.DeleteFunc(slices.Clone(list), func(n string) bool { return slices.Contains(without, n) })
}
