package matrixpage

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"lockstep/scenarios"
	"lockstep/scenarios/internal/drills/promises"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/harness/promise"
)

// Flags formats settings for a command line.
func (*page) Flags(settings string) string {
	return "--set " + strings.Join(strings.Fields(settings), " --set ")
}

// Matrix is the failure matrix under some settings.
func (p *page) Matrix(settings string) string {
	out := heading("Fault", "Writable", "Readable", "RPO", "RTO (java): median, worst", "Slowest run")
	for _, row := range scenarios.FailureMatrix() {
		reports := p.measure(row.Drill.ID, row.Variant, settings, p.Seeds)
		if len(reports) == 0 {
			continue
		}
		slices.SortStableFunc(reports, func(a, b *scenarios.Report) int {
			return cmp.Compare(scenarios.OutcomeOf(a).RTO, scenarios.OutcomeOf(b).RTO)
		})
		median, worst := reports[(len(reports)-1)/2], reports[len(reports)-1]
		rto := "until the repair"
		if o := scenarios.OutcomeOf(worst); o.Writable {
			rto = fmt.Sprintf("%.1f s, %.1f s", scenarios.OutcomeOf(median).RTO.Seconds(), o.RTO.Seconds())
		}
		out += line(row.Fault, share(reports, func(o scenarios.MatrixOutcome) bool { return o.Writable }),
			share(reports, func(o scenarios.MatrixOutcome) bool { return o.Readable }), span(reports, lost), rto,
			fmt.Sprintf("`drill run %s --seed %d --set variant=%s $BASE $MODE`", row.Drill.ID, worst.Seed, row.Variant))
	}
	return out
}

// Pop is what pop consumers see of the faults that take the master away.
func (p *page) Pop(settings string) string {
	out := heading("Fault", "Acknowledgements", "Undone", "Longest time without one, ms")
	for _, row := range scenarios.FailureMatrix() {
		if !row.Failover {
			continue
		}
		reports := p.measure(row.Drill.ID, row.Variant, settings, p.TableSeeds)
		marks := func(name string) string {
			return span(reports, func(r *scenarios.Report) int64 { return int64(r.Marks[name]) })
		}
		if len(reports) > 0 {
			out += line(row.Fault, marks(harness.PopAcknowledged), marks(promise.PopAckUndone), span(reports, func(r *scenarios.Report) int64 { return r.Figures[harness.PopGap] }))
		}
	}
	return out
}

func lost(r *scenarios.Report) int64 { return int64(r.Lost) }

func share(reports []*scenarios.Report, is func(scenarios.MatrixOutcome) bool) string {
	n := 0
	for _, r := range reports {
		if is(scenarios.OutcomeOf(r)) {
			n++
		}
	}
	switch n {
	case 0:
		return "no"
	case len(reports):
		return "yes"
	}
	return fmt.Sprintf("%d of %d runs", n, len(reports))
}

// Losses is the cells of one row of a loss table, one for each variant of the drill.
func (p *page) Losses(id, settings string) string {
	var cells []string
	for _, v := range p.find(id).Variants {
		cells = append(cells, lossCell(p.measure(id, v, settings, p.TableSeeds)))
	}
	return strings.Join(cells, " | ")
}

func lossCell(reports []*scenarios.Report) string {
	if len(reports) == 0 {
		return "not measured"
	}
	cell := span(reports, lost)
	if reports[0].Marks[promises.LossPredicted] > 0 {
		cell = "**" + cell + "**"
	}
	for _, cause := range [][2]string{{promises.LostUnflushed, " F"}, {promises.LostUnreplicated, " R"}} {
		if slices.ContainsFunc(reports, func(r *scenarios.Report) bool { return r.Figures[cause[0]] > 0 }) {
			cell += cause[1]
		}
	}
	return cell
}

// Heading begins a table with the given columns, and one more for each variant of the drill.
func (p *page) Heading(id string, columns ...string) string {
	for _, v := range p.find(id).Variants {
		columns = append(columns, "`"+string(v)+"`")
	}
	return strings.TrimSpace(heading(columns...))
}

// Figures is a table of a drill's own measurements, by variant.
func (p *page) Figures(id, settings, title string, names ...string) string {
	out := heading(append([]string{title}, names...)...)
	for _, v := range p.find(id).Variants {
		reports, cells := p.measure(id, v, settings, p.TableSeeds), []string{"`" + string(v) + "`"}
		for _, name := range names {
			cells = append(cells, span(reports, func(r *scenarios.Report) int64 { return r.Figures[name] }))
		}
		out += line(cells...)
	}
	return out
}

// Refutes runs a drill and returns its command.
func (p *page) Refutes(id string, variant scenarios.Variant) string {
	if len(p.measure(id, variant, "", 1)) == 0 {
		p.err = cmp.Or(p.err, fmt.Errorf("%s has no variant %q", id, variant))
	}
	if variant != "" {
		id += " --set variant=" + string(variant)
	}
	return "`drill run " + id + "`"
}

// Each lets the template range over words.
func (*page) Each(words ...string) []string { return words }
