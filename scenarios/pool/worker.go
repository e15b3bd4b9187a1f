package pool

import (
	"bufio"
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"strconv"
	"strings"
	"time"

	"lockstep/scenarios"
	"lockstep/scenarios/habit"
	"lockstep/scenarios/internal/narrate"
	"lockstep/scenarios/mutants/lies"
	"lockstep/sim"
)

// Job is one run to be done.
type Job struct {
	Drill    *scenarios.Drill
	Seed     uint64
	Twice    bool // run it a second time and compare hashes
	Settings []scenarios.Option
	Plan     *sim.Plan // replaces the plan that the seed draws
	// UntilFinding is as in scenarios.RunOptions.
	UntilFinding bool
	// Narrate adds the Narrative to the report.
	Narrate bool
	// Habits adds the Habits to the report.
	Habits bool
	// Lie names a lie that the servers tell, or lies.Honest. It adds the Lies to the report.
	Lie string
}

const (
	planField    = "@plan" // in a job's line, names the quoted plan
	untilField   = "@untilFinding"
	narrateField = "@narrate"
	habitsField  = "@habits"
	lieField     = "@lie"
	fileField    = "@file" // the quoted drill file of a plan
	requireField = "@require"
	maxJobBytes  = 256 << 20
)

// Work answers each line "drill seed twice [name=value …]" with one report line.
func Work(in io.Reader, out io.Writer) error {
	lines := bufio.NewScanner(in)
	lines.Buffer(nil, maxJobBytes)
	for lines.Scan() {
		j, err := parseJob(lines.Text())
		if err != nil {
			return err
		}
		rep := runOnce(j)
		if j.Twice {
			if why := differ(rep, runOnce(j)); why != "" {
				rep.Verdict, rep.Reason, rep.Unlike = scenarios.Broken, "two runs of one seed differ: "+why+parting(j), true
			}
		}
		if err := rep.WriteJSON(out); err != nil {
			return err
		}
	}
	return lines.Err()
}

// differ says in what two reports of one seed differ, "" when in nothing but wall
// time. Equal hashes mean that the world went the same way; the judges must have
// said the same about it too.
func differ(first, second *scenarios.Report) string {
	a, b := *first, *second
	a.WallSeconds, b.WallSeconds = 0, 0
	x, err := json.Marshal(&a)
	y, err2 := json.Marshal(&b)
	switch {
	case err != nil || err2 != nil:
		return fmt.Sprintf("their reports do not encode: %v, %v", err, err2)
	case a.Hash != b.Hash:
		return fmt.Sprintf("hash %s and %s", a.Hash, b.Hash)
	case a.Verdict != b.Verdict || a.Reason != b.Reason:
		return fmt.Sprintf("%s (%s) and %s (%s)", a.Verdict, a.Reason, b.Verdict, b.Reason)
	case !bytes.Equal(x, y):
		return "the same hash and verdict, another report"
	}
	return ""
}

// parting runs a job twice more and tells the first step in which the two worlds differ,
// with both sides; "" when these two agree.
func parting(j Job) string {
	log, world := &sim.StepLog{}, (*sim.World)(nil)
	for _, observe := range []func(w *sim.World){
		func(w *sim.World) { w.Keep(log) },
		func(w *sim.World) { w.Compare(log); world = w },
	} {
		if _, _, err := scenarios.Execute(j.Drill, j.Seed, scenarios.RunOptions{Plan: j.Plan, Settings: j.Settings, Observe: observe}); err != nil {
			return ""
		}
	}
	if world == nil || world.Diverged() == nil {
		return ""
	}
	return "\n" + world.Diverged().String()
}

// String is the line that a worker reads.
func (j Job) String() string {
	parts := []string{j.Drill.Source(), strconv.FormatUint(j.Seed, 10), strconv.FormatBool(j.Twice)}
	for _, s := range j.Settings {
		parts = append(parts, s.Name+"="+s.Value)
	}
	if j.UntilFinding {
		parts = append(parts, untilField+"=true")
	}
	if j.Narrate {
		parts = append(parts, narrateField+"=true")
	}
	if j.Habits {
		parts = append(parts, habitsField+"=true")
	}
	if j.Lie != "" {
		parts = append(parts, lieField+"="+j.Lie)
	}
	if j.Drill.Required != "" {
		parts = append(parts, requireField+"="+j.Drill.Required)
	}
	if j.Plan != nil && j.Drill.FileText != "" {
		parts = append(parts, fileField+"="+strconv.Quote(j.Drill.FileText))
	}
	if j.Plan != nil {
		parts = append(parts, planField+"="+strconv.Quote(j.Plan.Format()))
	}
	return strings.Join(parts, "\t")
}

func parseJob(line string) (Job, error) {
	f := strings.Split(line, "\t")
	if len(f) < 3 {
		return Job{}, fmt.Errorf("worker: %q is not a job", line)
	}
	seed, err := strconv.ParseUint(f[1], 10, 64)
	if err != nil {
		return Job{}, fmt.Errorf("worker: seed %q: %w", f[1], err)
	}
	j := Job{Seed: seed, Twice: f[2] == "true"}
	var fileText, required string
	for _, s := range f[3:] {
		name, value, ok := strings.Cut(s, "=")
		if !ok {
			return Job{}, fmt.Errorf("worker: setting %q is not name=value", s)
		}
		switch name {
		case untilField:
			j.UntilFinding = true
		case narrateField:
			j.Narrate = true
		case habitsField:
			j.Habits = true
		case lieField:
			j.Lie = value
		case requireField:
			required = value
		case fileField:
			fileText, err = strconv.Unquote(value)
		case planField:
			text, _ := strconv.Unquote(value) // empty, and so no plan, if it is malformed
			j.Plan, err = sim.ParsePlan(text)
		default:
			j.Settings = append(j.Settings, scenarios.Option{Name: name, Value: value})
		}
		if err != nil {
			return Job{}, fmt.Errorf("worker: %w", err)
		}
	}
	j.Drill, err = scenarios.Restore(f[0], fileText, required)
	return j, err
}

// began is where wall times count from.
var began = time.Now()

func wall() time.Duration { return time.Since(began) }

func runOnce(j Job) *scenarios.Report {
	o := scenarios.RunOptions{Plan: j.Plan, Settings: j.Settings, UntilFinding: j.UntilFinding, Wall: wall}
	var watch habit.Watch
	if j.Habits {
		o.Observe = watch.Observe
	}
	var liar *lies.Liar
	if j.Lie != "" {
		liar = lies.NewLiar(j.Lie)
		o.Observe = func(w *sim.World) { w.Observe(liar) }
	}
	run, rep, err := scenarios.Execute(j.Drill, j.Seed, o)
	if err != nil {
		return broken(j, err)
	}
	rep.Habits = watch.Habits()
	if liar != nil {
		rep.Lies = liar.Lies
	}
	if j.Narrate && run != nil {
		rep.Narrative = narrate.Run(run, rep)
	}
	return rep
}

func broken(j Job, err error) *scenarios.Report {
	return &scenarios.Report{Seed: j.Seed, Drill: j.Drill.ID, File: j.Drill.File, Host: "sim", Verdict: scenarios.Broken, Reason: err.Error(), Set: j.Settings}
}
