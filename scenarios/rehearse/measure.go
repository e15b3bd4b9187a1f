package rehearse

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"lockstep/checker"
	"lockstep/scenarios"
	"lockstep/scenarios/internal/limits"
	"lockstep/scenarios/pool"
	"lockstep/sim/testbed/report"
)

// Millis is a simulated time in milliseconds.
type Millis = limits.Millis

// Spread summarizes one time over the seeds.
type Spread struct {
	P50   Millis `json:"p50"`
	P99   Millis `json:"p99"`
	Worst Millis `json:"worst"`
}

func spreadOf(millis []int64) Spread {
	at := func(percent int) Millis { return Millis(checker.Percentile(millis, percent)) }
	return Spread{at(50), at(99), at(100)}
}

// Stage is the time from the fault to the end of one stage of a failover.
type Stage struct {
	Name checker.Stage `json:"name"`
	Spread
}

// Fault is one row of the failure matrix: what the contract says, and what the runs measured.
type Fault struct {
	ID      scenarios.Variant `json:"id"`
	Name    string            `json:"name"`
	Single  bool              `json:"single"` // requirements cover it
	Remedy  string            `json:"remedy"`
	CanLose string            `json:"canLose"` // by the contract; "" for nothing
	Formula Formula           `json:"formula,omitempty"`
	LeftOut string            `json:"leftOut,omitempty"` // why it was not run

	Runs       int     `json:"runs"`
	Unwritable int     `json:"unwritableRuns"` // writes waited for the repair
	Unreadable int     `json:"unreadableRuns"`
	LossyRuns  int     `json:"lossyRuns"`
	Lost       int     `json:"lost"`                    // acknowledged messages, in the worst run
	RTO        *Spread `json:"rtoMillis"`               // nil if a run waited for the repair
	GroupPause *Spread `json:"groupPauseMillis"`        // the same for the time without any acknowledged send
	ConsumeGap *Spread `json:"consumeGapMillis"`        // a consumer's longest time without a delivery
	Stages     []Stage `json:"stageMillis,omitempty"`   // of failovers
	Slowest    string  `json:"replaySlowest,omitempty"` // commands
	Lossiest   string  `json:"replayLoss,omitempty"`

	row        scenarios.MatrixRow
	settings   []scenarios.Option
	placements []placement // each is run with each seed
	firstSeed  uint64
	shifts     []time.Duration // of the fault, in the runs of firstSeed
	samples    []sample
}

// sample is what is kept of one run.
type sample struct {
	scenarios.MatrixOutcome
	seed       uint64
	placement  placement
	consumeGap Millis
	stages     map[string]int64
	failure    string // of a run that did not pass
	noFault    bool   // the run passed, but none of its faults was applied
	service    report.Service
	replay     string // the command
}

// Job is the first of the fault's Jobs.
func (f *Fault) Job(seed uint64) pool.Job { return f.Jobs(seed)[0] }

// Jobs are the fault's runs with a seed: one, or one for each placement of the master and phase of the timers.
func (f *Fault) Jobs(seed uint64) (jobs []pool.Job) {
	for _, p := range f.placementsOf(seed) {
		jobs = append(jobs, pool.Job{Drill: f.row.Drill, Seed: seed, Settings: slices.Concat(f.settings, p.settings())})
	}
	return jobs
}

func (f *Fault) cases() []placement {
	if len(f.placements) == 0 {
		return []placement{{}}
	}
	return f.placements
}

// Add takes the report of a Job, in any order.
func (r *Rehearsal) Add(rep *scenarios.Report) {
	s := sample{MatrixOutcome: scenarios.OutcomeOf(rep), seed: rep.Seed, consumeGap: Millis(max(rep.ConsumeGapMillis, rep.ConsumerGapMillis)), stages: rep.RTOMillis, service: rep.AfterWarmUp}
	if rep.Verdict != scenarios.Pass {
		s.failure = fmt.Sprintf("%s: %s", rep.Verdict, rep.Reason)
	} else if missed := limits.NoFault(rep); missed != "" {
		s.noFault = true
		s.failure = fmt.Sprintf("%s: %v", scenarios.Stale, missed)
	}
	for _, f := range r.Measured() {
		for _, s.placement = range f.placementsOf(s.seed) {
			if slices.Equal(slices.Concat(f.settings, s.placement.settings()), rep.Set) {
				s.replay = r.replay(f, s)
				f.samples = append(f.samples, s)
			}
		}
	}
}

func (r *Rehearsal) replay(f *Fault, s sample) string {
	command := fmt.Sprintf("%s replay %s:%d --set variant=%s %s", r.in.Program, f.row.Drill.ID, s.seed, f.row.Variant, r.in.Flags)
	for _, o := range s.placement.settings() {
		command += fmt.Sprintf(" --set %s=%s", o.Name, o.Value)
	}
	return command
}

func (r *Rehearsal) summarize(f *Fault) {
	if f.Runs = len(f.samples); f.Runs == 0 {
		return
	}
	slices.SortFunc(f.samples, func(a, b sample) int { return cmp.Or(cmp.Compare(a.seed, b.seed), a.placement.compare(b.placement)) })
	var sends, pauses, reads []int64
	for _, s := range f.samples {
		sends, reads = append(sends, s.RTO.Milliseconds()), append(reads, int64(s.consumeGap))
		pauses = append(pauses, s.GroupPause.Milliseconds())
		f.LossyRuns += min(1, s.Lost)
		if s.Lost > f.Lost {
			f.Lost, f.Lossiest = s.Lost, r.replay(f, s)
		}
		if !s.Writable {
			f.Unwritable++
		}
		if !s.Readable {
			f.Unreadable++
		}
	}
	f.Slowest = r.replay(f, slices.MaxFunc(f.samples, func(a, b sample) int { return cmp.Compare(a.RTO, b.RTO) }))
	if i := slices.IndexFunc(f.samples, func(s sample) bool { return !s.Writable }); i >= 0 {
		f.Slowest = r.replay(f, f.samples[i])
		return // the times would only say how long the drill waits before it repairs
	}
	f.RTO = new(spreadOf(sends))
	f.GroupPause = new(spreadOf(pauses))
	f.ConsumeGap = new(spreadOf(reads))
	for _, stage := range checker.Stages {
		var times []int64
		for _, s := range f.samples {
			if ms, reached := s.stages[string(stage)]; reached {
				times = append(times, ms)
			}
		}
		if f.row.Failover && len(times) > 0 {
			f.Stages = append(f.Stages, Stage{stage, spreadOf(times)})
		}
	}
}
