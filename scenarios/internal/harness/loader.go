package harness

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"lockstep/sim"
)

const (
	// LoaderStage begins the name of a plan's stage that starts a loader. The number of threads follows.
	LoaderStage = "loader"
	// MaxLoaderThreads stays below what a client has in flight at most.
	MaxLoaderThreads = 1000
	// MaxLoaderMessages bounds the cost of a run.
	MaxLoaderMessages = 100_000
)

// LoaderStep is the plan entry of StartLoader.
func LoaderStep(when sim.Trigger, lasts time.Duration, threads, messages int) *sim.Fault {
	return Stage(LoaderStage+" "+strconv.Itoa(threads), when, lasts, int64(messages))
}

// loaders counts those that were started.
type loaders struct{ started int }

// StartLoader begins a job of so many messages, which keeps one send in flight for each thread. The producers
// that await their sends take the jobs in turn. A job is given up after lasts, unless that is 0, and with the
// fault phase at the latest.
func (r *Run) StartLoader(threads, messages int, lasts time.Duration) {
	if threads < 1 || threads > MaxLoaderThreads || messages < 1 || messages > MaxLoaderMessages {
		const format = "a loader has %d threads and %d messages; it takes 1..%d and 1..%d"
		r.Fail("plan", "stale", format, threads, messages, MaxLoaderThreads, MaxLoaderMessages)
		return
	}
	if r.Judge.FirstFault == 0 { // the job may be all that happens
		r.MeasureFromNow()
	}
	all := State[loaders](r)
	producer := all.started % (r.Setup.Clients - r.Setup.OneWayClients)
	all.started++
	r.Operator(fmt.Sprintf("starts a loader at %s: %d messages, %d in flight", ProducerNode(producer), messages, threads))
	job := r.Load.StartLoader(producer, threads, messages)
	if lasts > 0 {
		r.After(lasts, job.Stop)
	}
	r.World.Wake(ProducerNode(producer))
}

// stageLoaders lets any plan have loaders.
func (r *Run) stageLoaders() {
	for _, entry := range r.Plan.Faults {
		text, isLoader := strings.CutPrefix(entry.Text, StagePrefix+LoaderStage+" ")
		if !isLoader {
			continue
		}
		threads, _ := strconv.Atoi(text) // StartLoader refuses what an error leaves
		r.Stage(LoaderStage+" "+text, func(f *sim.Fault) { r.StartLoader(threads, int(f.Arg), time.Duration(f.For)) })
	}
}
