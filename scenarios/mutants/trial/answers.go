package trial

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"lockstep/scenarios"
	"lockstep/scenarios/mutants/lies"
	"lockstep/scenarios/pool"
)

// worldsPerRound is how many honest worlds are added before each open lie is tried once more.
const worldsPerRound = 10

// furtherWorlds follow the scripted drills, for as long as a lie has not been told often enough.
const furtherWorlds = 400

// Lie is what became of a falsified answer.
type Lie struct {
	*lies.Lie
	Runs    []string // in which it was told, such as R:7
	Finding string   // of the last of them; "" if no judge has noticed
}

// Answers tells lies in random worlds, until a judge notices each. Some answers need an operator whom no such world has.
// So the scripted drills follow, unless Worlds is set.
type Answers struct {
	Jobs   int    // worker processes
	First  uint64 // seed
	Worlds int    // at most so many honest runs; 0 is the default
	Tries  int    // in how many worlds a lie is told before it counts as unnoticed

	// Failed has the honest runs that failed, which are left out. Misfits are those of all honest runs.
	Failed  []*scenarios.Report
	Misfits []string
	Runs    int

	honest []*scenarios.Report // that have passed
}

// Try fills in Runs and Finding.
func (a *Answers) Try(ctx context.Context, all []*Lie) error {
	rounds, err := a.rounds()
	open := slices.Clone(all)
	for _, round := range append(rounds, make([][]pool.Job, a.Tries-1)...) {
		if err != nil || len(open) == 0 {
			break
		}
		err = cmp.Or(a.survey(ctx, round), a.tell(ctx, open))
		open = slices.DeleteFunc(open, func(l *Lie) bool { return l.Finding != "" || len(l.Runs) == a.Tries })
	}
	return err
}

// operatorVariants have the only successful rebuild and the only scripted forced election, by drill.
var operatorVariants = map[string]string{"D4": "rebuild", "D6": "one-survivor-forced"}

// rounds lists the honest runs.
func (a *Answers) rounds() ([][]pool.Job, error) {
	random, err := scenarios.Find(randomWorld)
	var worlds, scripted []pool.Job
	for i := range cmp.Or(a.Worlds, defaultWorlds+furtherWorlds) {
		worlds = append(worlds, pool.Job{Drill: random, Seed: a.First + uint64(i), Lie: lies.Honest})
	}
	for _, d := range scenarios.Drills() {
		if a.Worlds == 0 && d != random {
			scripted = append(scripted, pool.Job{Drill: d, Seed: 1, Lie: lies.Honest})
		}
		if variant := operatorVariants[d.ID]; a.Worlds == 0 && variant != "" {
			scripted = append(scripted, pool.Job{Drill: d, Seed: 2, Lie: lies.Honest, Settings: []scenarios.Option{{Name: "variant", Value: variant}}})
		}
	}
	rounds := slices.Collect(slices.Chunk(worlds, worldsPerRound))
	return slices.Insert(rounds, min(len(rounds), defaultWorlds/worldsPerRound), scripted), err
}

func nameOf(r *scenarios.Report) string { return fmt.Sprintf("%s:%d", r.Drill, r.Seed) }

// survey makes honest runs, which count the chances of each lie.
func (a *Answers) survey(ctx context.Context, jobs []pool.Job) error {
	return a.run(ctx, jobs, func(r *scenarios.Report) {
		a.Misfits = slices.Compact(slices.Sorted(slices.Values(append(a.Misfits, r.Lies.Misfits...))))
		if r.Verdict == scenarios.Pass {
			a.honest = append(a.honest, r)
		} else {
			a.Failed = append(a.Failed, r)
		}
	})
}

// tell tries each lie in one more world. The honest run of that world has no finding, so any is due to the lie.
func (a *Answers) tell(ctx context.Context, open []*Lie) error {
	var jobs []pool.Job
	byName := map[string]*Lie{}
	for _, l := range open {
		if world := a.bestWorld(l); world != nil {
			drill, err := scenarios.Find(world.Drill)
			if err != nil {
				return err
			}
			l.Runs, byName[l.Name] = append(l.Runs, nameOf(world)), l
			jobs = append(jobs, pool.Job{Drill: drill, Seed: world.Seed, Settings: world.Set, Lie: l.Name, UntilFinding: true})
		}
	}
	return a.run(ctx, jobs, func(r *scenarios.Report) {
		if l := byName[r.Lies.Told]; l != nil && r.Verdict == scenarios.Fail {
			l.Finding = r.Reason
		}
	})
}

// bestWorld is one in which the lie has not been told yet, or nil. It is in turn the one with the earliest chance,
// which costs least and comes before the faults, and the one with the most chances.
func (a *Answers) bestWorld(l *Lie) *scenarios.Report {
	worlds := slices.DeleteFunc(slices.Clone(a.honest), func(r *scenarios.Report) bool {
		return r.Lies.Chances[l.Name].Count == 0 || slices.Contains(l.Runs, nameOf(r))
	})
	if len(worlds) == 0 {
		return nil
	}
	return slices.MinFunc(worlds, func(x, y *scenarios.Report) int {
		cx, cy := x.Lies.Chances[l.Name], y.Lies.Chances[l.Name]
		order := cmp.Compare(cy.Count, cx.Count)
		if len(l.Runs)%2 == 0 {
			order = cmp.Compare(cx.First, cy.First)
		}
		return cmp.Or(order, cmp.Compare(x.Seed, y.Seed), cmp.Compare(x.Drill, y.Drill))
	})
}

func (a *Answers) run(ctx context.Context, jobs []pool.Job, report func(*scenarios.Report)) error {
	a.Runs += len(jobs)
	err := (&pool.Pool{Workers: a.Jobs, Report: report}).Run(ctx, func() (j pool.Job, ok bool) {
		if len(jobs) > 0 {
			j, jobs, ok = jobs[0], jobs[1:], true
		}
		return j, ok
	})
	return cmp.Or(err, ctx.Err())
}
