package diagram

import (
	"fmt"
	"slices"

	"lockstep/internal/page"
)

func faultStyle(s *spell) Style {
	if s.Kind.Network() {
		return networkFault
	}
	return nodeFault
}

// faults packs the faults and their names into as few rows as it can.
func (f *Figure) faults(r *Recorder) {
	f.Name("faults")
	used := []page.Pixels{0} // where each row is free
	for _, s := range r.faults {
		from, to := s.from, r.end(s)
		if !f.Overlaps(from, to) {
			continue
		}
		name := FaultName(s.Fault) + r.world.Outcomes().Remark(s.Fault)
		text := fmt.Sprintf("%.60s", name)
		x := min(f.X(from), Right-textWidth(text))
		i := slices.IndexFunc(used, func(free page.Pixels) bool { return free <= x })
		if i < 0 {
			i, used = len(used), append(used, 0)
		}
		b := f.span(from, to, f.Height+page.Pixels(i)*LaneHeight+13, 5, faultStyle(s), name)
		f.Labels = append(f.Labels, Label{x, b.Y - 3, "", text})
		used[i] = max(b.X+b.Width, x+textWidth(text))
	}
	f.Height += page.Pixels(len(used))*LaneHeight + 4
}

// Nodes draws each node's roles, underlined by the faults that touch it.
func (f *Figure) Nodes(r *Recorder, names []string) {
	for _, name := range names {
		for _, s := range r.faults {
			touched := s.Nodes
			if len(s.Sides) > 0 {
				touched = slices.MinFunc(s.Sides, func(a, b []string) int { return len(a) - len(b) })
			}
			if from, to := s.from, r.end(s); slices.Contains(touched, name) && f.Overlaps(from, to) {
				f.span(from, to, f.Height+BarHeight, 3, faultStyle(s), FaultName(s.Fault))
			}
		}
		f.Lane(name, r.states[name], r.Now())
	}
}
