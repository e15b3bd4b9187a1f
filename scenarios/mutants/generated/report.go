package generated

import (
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
)

// Report is the result of a Trial.
type Report struct {
	Outcomes []Outcome
	Worlds   int      // that were tried against every mutant
	Failing  []uint64 // seeds that fail without any mutant, and so kill none
	Estimate bool     // see Trial.Together
	Runs     int
	Stages   []StageTotal // those that have begun
	LeftOut  []string     // the cases and tests of later stages that fail without any mutant
}

// StageTotal counts the runs of one stage.
type StageTotal struct {
	Name string
	Runs int
}

func (r *Report) countRun() {
	r.Runs++
	r.Stages[len(r.Stages)-1].Runs++
}

func (r *Report) leaveOut(stage string, c Case) {
	if stage == WorldStage {
		r.Failing = append(r.Failing, c.Seed)
	} else {
		r.LeftOut = append(r.LeftOut, c.String())
	}
}

// tally counts mutants by their fate.
type tally [Killed + 1]int

func (t tally) row(name string) string {
	return fmt.Sprintf("%-40s %11d %9d %7d %6d\n", name, t[NotReached], t[NoEffect], t[Changed], t[Killed])
}

func (r *Report) total() (t tally) {
	for _, o := range r.Outcomes {
		t[o.Fate]++
	}
	return t
}

// Rate says how many of the mutants that change a run were killed.
func (r *Report) Rate() string {
	t := r.total()
	changing := t[Changed] + t[Killed]
	if changing == 0 {
		return fmt.Sprintf("none of %d mutants changed a run", len(r.Outcomes))
	}
	return fmt.Sprintf("killed %d of the %d mutants that changed a run (%d %%)", t[Killed], changing, (100*t[Killed]+changing/2)/changing)
}

// String lists the mutants by their fate, and counts them by package and by operator.
func (r *Report) String() string {
	var b strings.Builder
	r.list(&b, Killed, "Killed")
	r.list(&b, NotReached, "Not reached")
	r.list(&b, NoEffect, "Reached without effect")
	r.list(&b, Changed, "Changed the run and survived")
	r.table(&b, "operator", func(o Outcome) string { return string(o.Operator) })
	r.table(&b, "package", func(o Outcome) string { return path.Dir(o.File) })
	b.WriteString(r.total().row("all"))
	r.stageTable(&b)
	fmt.Fprintf(&b, "\n%s, in %d runs\n", r.Rate(), r.Runs)
	if r.Estimate {
		b.WriteString("This is an estimate, because survivors shared their worlds.\n")
	}
	if len(r.Failing) > 0 {
		fmt.Fprintf(&b, "The seeds %v were left out, because they fail without a mutant.\n", slices.Sorted(slices.Values(r.Failing)))
	}
	for _, name := range r.LeftOut {
		fmt.Fprintf(&b, "%s was left out, because it fails without a mutant.\n", name)
	}
	return b.String()
}

func (r *Report) stageTable(b *strings.Builder) {
	kills, sum := map[string]int{}, 0
	for _, o := range r.Outcomes {
		if o.Fate == Killed {
			kills[o.Stage]++
		}
	}
	fmt.Fprintf(b, "\n%-10s %7s %7s %7s\n", "stage", "runs", "killed", "so far")
	for _, s := range r.Stages {
		sum += kills[s.Name]
		fmt.Fprintf(b, "%-10s %7d %7d %7d\n", s.Name, s.Runs, kills[s.Name], sum)
	}
}

func (r *Report) list(b *strings.Builder, fate Fate, title string) {
	if r.total()[fate] == 0 {
		return
	}
	fmt.Fprintf(b, "%s\n", title)
	for _, o := range r.Outcomes {
		if o.Fate != fate {
			continue
		}
		fmt.Fprintf(b, "  %s\n", o.Mutant)
		if detail := r.detail(o); detail != "" {
			fmt.Fprintf(b, "              %s\n", detail)
		}
	}
	b.WriteString("\n")
}

func (r *Report) detail(o Outcome) string {
	reach := fmt.Sprintf("reached in %d runs, decides otherwise in %d", o.Reached, o.Differs)
	switch {
	case o.Fate == Killed:
		finding, _, _ := strings.Cut(o.Finding, "\n")
		return fmt.Sprintf("%s: %.160s", o.Where, finding)
	case o.Fate == Changed && r.Estimate:
		return fmt.Sprintf("%s, changes %s", reach, o.Where)
	case o.Fate == Changed:
		return fmt.Sprintf("%s, changes %d, first %s", reach, o.Changed, o.Where)
	case o.Fate == NoEffect:
		return reach
	}
	return ""
}

func (r *Report) table(b *strings.Builder, heading string, rowOf func(Outcome) string) {
	rows := map[string]tally{}
	for _, o := range r.Outcomes {
		t := rows[rowOf(o)]
		t[o.Fate]++
		rows[rowOf(o)] = t
	}
	fmt.Fprintf(b, "%-40s %11s %9s %7s %6s\n", heading, "not reached", "no effect", "changed", "killed")
	for _, name := range slices.Sorted(maps.Keys(rows)) {
		b.WriteString(rows[name].row(name))
	}
	b.WriteString("\n")
}
