package maintenance

import (
	"time"

	"lockstep/checker"
	"lockstep/internal/prng"
	"lockstep/node/broker"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/steps"
	"lockstep/sim"
)

var drill = &harness.Drill{
	ID: "D10", Name: "maintenance", Brief: "Hosts go through routine maintenance",
	Economy: harness.EarlyFaults,
	Story: "Hosts with a broker and a controller each go through two or three steps of routine maintenance, with default time-outs: " +
		"they are restarted, crash, stay down or are replaced, the master moves, and controllers and replicas come and go.",
	Variants: variants,
	Pin:      pin,
	Needs:    needs,
	Broker:   func(_ *harness.Run, _ sim.Life, o *broker.Options) { o.TotalReplicas = int(spare) },
	Begin:    begin,
	Faults: func(c *harness.Cast) []*sim.Fault {
		length := harness.Pick(c.Rnd, 2, 3)
		return harness.Pick(c.Rnd, sequencesOf(c.Setup.Variant, length)...).plan(c)
	},
	Least: checker.Activity{After: 20},
	Assertions: []harness.Assertion{
		steps.Assert("pauses are short", "while a quorum runs, writes pause for at most 2 s in a planned step and one failover in a crash, "+
			"unless the table of longer waits has a reason", eachStep(pauseIsShort)),
		steps.Assert("long waits are logged", "in a pause of over 18 s, the controllers log the key that sets it", eachStep(waitIsLogged)),
		steps.Assert("a doubt has a cause", "the controllers doubt a record only if one of them starts while another is down", eachStep(doubtHasCause)),
		steps.Assert("pipelined sends keep their order", "a switch does not reorder the acknowledged sends of a connection", eachStep(orderIsKept)),
		steps.Assert(harness.NoLoss, "no acknowledged message is lost", func(r *harness.Run) string {
			return steps.Unless(r.Judge.Ledger.Counts.Lost == 0, "the ledger counts lost messages")
		}),
	},
}

var _ = harness.Register("operations", drill)

// pin replaces the drawn setup by the defaults and a light load.
func pin(_ *prng.Source, s *harness.Setup) {
	variant := s.Variant
	*s = harness.StandardSetup()
	s.Variant, s.Groups, s.Replicas, s.Namesrvs = variant, 1, int(spare)+1, 1
	s.Rate, s.Queues, s.BodyBytes = 8, 1, 64
	switch variant {
	case allInSync:
		s.SpareController = true
	case count:
		s.SpareController, s.All, s.Count = true, false, 2
	case classic:
		s.Mode, s.All, s.Count = broker.ModeClassic, false, 2
	case dledger:
		s.Mode, s.Replicas = broker.ModeDLedger, int(spare)
	}
	s.FitMode()
	s.UseDefaultTimes()
}

func needs(s *harness.Setup) string {
	want := *s
	pin(nil, &want)
	sameHosts := s.Replicas == want.Replicas && s.Controllers == want.Controllers && s.Spares() == want.Spares()
	samePolicy := s.All == want.All && s.Copies() == want.Copies()
	return steps.Unless(sameHosts && samePolicy, "the replicas, controllers and acknowledgement policy of its variant")
}

// plan has one stage for each step. The stages only fill the operator's list, and their arguments seed its choices.
func (q sequence) plan(c *harness.Cast) (stages []*sim.Fault) {
	for i, s := range q {
		at := harness.At(time.Duration(i) * time.Millisecond)
		stages = append(stages, harness.Stage(s.String(), at, 0, c.Rnd.Between(0, 1<<20)))
	}
	return stages
}

func begin(r *harness.Run) {
	r.Post = r.AddPostman()
	o := newOperator(r)
	var todo sequence
	var seeds []uint64
	for _, s := range allSteps {
		r.Stage(s.String(), func(f *sim.Fault) {
			if !todo.allows(r.Setup.Variant, s) {
				r.Fail("plan", "stale", "%v cannot follow %v", s, todo)
			}
			todo, seeds = append(todo, s), append(seeds, uint64(f.Arg))
		})
	}
	r.Direct(func() {
		o.wait(time.Duration(harness.Ready-r.World.Now()) + lookPause)
		r.MeasureFromNow()
		for i, s := range todo {
			if !o.stuck() {
				o.rnd = prng.New(seeds[i])
				o.perform(s)
				r.Note(steps.FaultEnded) // the clauses are moot without it
			}
		}
	})
}

// eachStep makes a clause of a check of one step.
func eachStep(check func(*outcome) string) func(*harness.Run) string {
	return func(r *harness.Run) string {
		for _, done := range *harness.State[[]*outcome](r) {
			if complaint := check(done); complaint != "" {
				return done.String() + ": " + complaint
			}
		}
		return ""
	}
}
