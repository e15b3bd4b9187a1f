package disks

import (
	"time"

	"lockstep/internal/event"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/steps"
	"lockstep/sim"
)

var _ = harness.Register(theme, allDisksFull)

var allDisksFull = healthDrill(harness.Drill{
	ID: "M-all-full", Name: "all-full", Brief: "All disks fill up",
	Economy:    harness.Frugal,
	Story:      "All disks fill up, and the slaves get room a few seconds before the master. The master stays and resumes by itself.",
	Assertions: []harness.Assertion{masterResumes, electionsAfterFault(0)},
}, func(r *harness.Run) {
	m := r.One("@master/a")
	r.Strike(sim.DiskFull, sickFor, m)
	r.Strike(sim.DiskFull, sickFor-8*time.Second, steps.Others(r.Resolve("@brokers/a"), m)...)
})

var masterResumes = harness.Assertion{Name: "the master resumes", Text: "the master is writable again within 5 s of having room", Check: func(r *harness.Run) string {
	room := r.Stamp("sick") + int64(sickFor)
	if e, ok := r.Judge.First(event.Writable, func(e event.Event) bool { return e.At >= room }); !ok || e.At > room+r.Within(5*time.Second) {
		return "it did not become writable in time"
	}
	return ""
}}
