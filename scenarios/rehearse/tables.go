package rehearse

import (
	"fmt"
	"slices"

	"lockstep/checker"
)

// Table is rows of cells under a header row. The text and the HTML report print the same ones.
type Table [][]string

const untilRepair = "until repair"

// Legend explains the columns of Matrix.
func (*Report) Legend() string {
	return "Lost: acknowledged messages in the worst run; a master dies while its slaves lag by 0.5 s. " +
		"RTO: a producer's longest wait for an acknowledgement, in seconds. Formula: the estimate from the settings. " +
		"Group: the worst time without any acknowledged send; up to 0.5 is the pause between sends. Consume: a consumer's worst time without a delivery. " +
		"Readable: some broker serves pulls before the repair. * More than one failure, so --require does not cover it."
}

func (f *Fault) label() string {
	if f.Single {
		return f.Name
	}
	return f.Name + " *"
}

func (f *Fault) loss() string {
	if f.Lost == 0 && f.CanLose != "" {
		return "possible"
	}
	return fmt.Sprint(f.Lost)
}

// Matrix has the loss and recovery time of each fault that was run.
func (r *Rehearsal) Matrix() Table {
	t := Table{{"Fault", "Lost", "RTO p50", "p99", "worst", "Formula", "Group", "Consume", "Readable"}}
	for _, f := range r.Measured() {
		p50, p99, worst, estimate, consume, readable := "-", "-", untilRepair, "-", "-", "yes"
		pause := "-"
		if f.RTO != nil {
			pause = f.GroupPause.Worst.String()
			p50, p99, worst, consume = f.RTO.P50.String(), f.RTO.P99.String(), f.RTO.Worst.String(), f.ConsumeGap.Worst.String()
		}
		if f.RTO != nil && f.Formula != nil {
			estimate = f.Formula.Total().String()
		}
		if f.Unreadable == f.Runs {
			readable = "no"
		} else if f.Unreadable > 0 {
			readable = fmt.Sprintf("%d of %d", f.Runs-f.Unreadable, f.Runs)
		}
		t = append(t, []string{f.label(), f.loss(), p50, p99, worst, estimate, pause, consume, readable})
	}
	return t
}

// StageTable has the end of each stage of each failover; nil if there was none.
func (r *Rehearsal) StageTable() (t Table) {
	for _, f := range r.Faults {
		if len(f.Stages) == 0 {
			continue
		}
		rows := Table{{f.Name, "p50"}, {"", "p99"}, {"", "worst"}}
		for _, name := range checker.Stages {
			cells := []string{"-", "-", "-"}
			if i := slices.IndexFunc(f.Stages, func(s Stage) bool { return s.Name == name }); i >= 0 {
				cells = []string{f.Stages[i].P50.String(), f.Stages[i].P99.String(), f.Stages[i].Worst.String()}
			}
			for i := range rows {
				rows[i] = append(rows[i], cells[i])
			}
		}
		t = append(t, rows...)
	}
	if t == nil {
		return nil
	}
	return slices.Insert(t, 0, append([]string{"Fault", ""}, stageNames...))
}

// stageNames are the headings of checker.Stages.
var stageNames = []string{"detect", "elect", "role", "catch-up", "route", "send", "consume"}

// DefaultsTable lists Defaults.
func (r *Rehearsal) DefaultsTable() Table {
	t := Table{{"Key", "Lockstep", "RocketMQ"}}
	for _, d := range r.Defaults {
		t = append(t, []string{d.Key, d.Lockstep, d.RocketMQ})
	}
	return t
}

// Losses is the contract's answer to what each fault can lose.
func (r *Rehearsal) Losses() (out []string) {
	for _, f := range r.Faults {
		if f.CanLose != "" {
			out = append(out, f.Name+": can lose "+f.CanLose+".")
		}
	}
	if out == nil {
		return []string{"No single fault loses an acknowledged message."}
	}
	return append(out, "The other faults lose nothing.")
}

// Comparison puts the differing settings and the worst runs of two rehearsals side by side; nil for one.
func (rep *Report) Comparison() Table {
	if len(rep.Rehearsals) < 2 {
		return nil
	}
	a, b := rep.Rehearsals[0], rep.Rehearsals[1]
	t := Table{{"", a.Name, b.Name}}
	for _, o := range slices.Concat(a.in.Settings, b.in.Settings) {
		listed := slices.ContainsFunc(t, func(row []string) bool { return row[0] == o.Name })
		if x, y := a.setting(o.Name), b.setting(o.Name); x != y && !listed {
			t = append(t, []string{o.Name, x, y})
		}
	}
	for i, f := range a.Faults {
		if other := b.Faults[i]; f.Runs+other.Runs > 0 {
			t = append(t, []string{f.Name, f.worstCase(), other.worstCase()})
		}
	}
	return t
}

func (r *Rehearsal) setting(name string) string {
	for _, o := range slices.Backward(r.in.Settings) {
		if o.Name == name {
			return o.Value
		}
	}
	return "default"
}

func (f *Fault) worstCase() string {
	switch {
	case f.Runs == 0:
		return "-"
	case f.RTO == nil:
		return fmt.Sprintf("loss %s, down %s", f.loss(), untilRepair)
	}
	return fmt.Sprintf("loss %s, RTO %v s", f.loss(), f.RTO.Worst)
}
