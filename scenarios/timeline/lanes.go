package timeline

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"lockstep/checker"
	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/internal/page"
	"lockstep/scenarios/internal/harness"
)

func draw(r *recorder, w window, violation *checker.Finding) *figure {
	f := newFigure(w)
	if timed(violation) && time.Duration(violation.At) <= w.to {
		f.Violation = w.x(time.Duration(violation.At))
	}
	f.faults(r)
	setup := &r.run.Setup
	f.nodes(r, slices.Concat(setup.ProxyNodes(), harness.Names(setup.Namesrvs, harness.NamesrvNode), harness.Names(setup.Controllers, harness.ControllerNode)))
	for g := range setup.Groups {
		replicas := harness.Names(setup.Replicas, func(b int) string { return harness.BrokerNode(g, b) })
		f.Height += laneHeight / 2
		f.lane("epoch, set", epochs(r.run, harness.GroupName(g)), r.now())
		f.nodes(r, replicas)
		f.offsets(r, replicas)
	}
	f.results(r.run.Load.Ops)
	return f
}

func faultStyle(s harness.Struck) style {
	if s.Fault.Kind.Network() {
		return networkFault
	}
	return nodeFault
}

// faults packs the faults and their names into as few rows as it can.
func (f *figure) faults(r *recorder) {
	f.name("faults")
	used := []page.Pixels{0} // where each row is free
	for _, s := range r.run.Judge.Struck {
		from, to := time.Duration(s.At), r.faultEnd(s)
		if !f.overlaps(from, to) {
			continue
		}
		text := fmt.Sprintf("%.60s", faultName(s.Fault))
		x := min(f.x(from), right-textWidth(text))
		i := slices.IndexFunc(used, func(free page.Pixels) bool { return free <= x })
		if i < 0 {
			i, used = len(used), append(used, 0)
		}
		b := f.span(from, to, f.Height+page.Pixels(i)*laneHeight+13, 5, faultStyle(s), faultName(s.Fault))
		f.Labels = append(f.Labels, label{x, b.Y - 3, "", text})
		used[i] = max(b.X+b.Width, x+textWidth(text))
	}
	f.Height += page.Pixels(len(used))*laneHeight + 4
}

// nodes draws each node's roles, underlined by the faults that touch it.
func (f *figure) nodes(r *recorder, names []string) {
	for _, name := range names {
		for _, s := range r.run.Judge.Struck {
			touched := s.Fault.Nodes
			if len(s.Fault.Sides) > 0 {
				touched = slices.MinFunc(s.Fault.Sides, func(a, b []string) int { return len(a) - len(b) })
			}
			if from, to := time.Duration(s.At), r.faultEnd(s); slices.Contains(touched, name) && f.overlaps(from, to) {
				f.span(from, to, f.Height+barHeight, 3, faultStyle(s), faultName(s.Fault))
			}
		}
		title := name
		if harness.IsBroker(name) {
			title = fmt.Sprintf("%s (id %d)", name, r.run.Truth.ID(name))
		}
		f.lane(title, r.states[name], r.now())
	}
}

// epochs lists a group's committed epochs and sets. Without controllers there are only epochs.
func epochs(run *harness.Run, group string) (states []state) {
	for _, e := range run.Judge.Events {
		switch {
		case e.Group != group:
		case e.Kind == event.Elected || e.Kind == event.SetAltered:
			states = append(states, state{time.Duration(e.At), "record", fmt.Sprintf("e%d: %v", e.Epoch, e.Set)})
		case e.Kind == event.Serving && run.Setup.Controllers == 0:
			states = append(states, state{time.Duration(e.At), "record", fmt.Sprintf("e%d: %s", e.Epoch, e.Node)})
		}
	}
	return states
}

// visible returns the samples in the window, and the one in force when it begins.
func (w window) visible(list []sample) []sample {
	for len(list) > 1 && list[1].at <= w.from {
		list = list[1:]
	}
	for len(list) > 0 && list[len(list)-1].at > w.to {
		list = list[:len(list)-1]
	}
	return list
}

// offsets plots the log end and the confirm offset of each replica.
func (f *figure) offsets(r *recorder, replicas []string) {
	lo, hi := ha.LogOffset(math.MaxInt64), ha.LogOffset(0)
	for _, name := range replicas {
		for _, s := range f.visible(r.samples[name]) {
			if s.up {
				lo, hi = min(lo, s.end), max(hi, s.end)
			}
		}
	}
	if lo > hi {
		return
	}
	bottom := f.Height + laneHeight + plotHeight
	f.name("log offset")
	f.Labels = append(f.Labels, label{left - 8, bottom - plotHeight + 10, "name", fmt.Sprint(int64(hi))}, label{left - 8, bottom, "name", fmt.Sprint(int64(lo))})
	for i, name := range replicas {
		colour, list := style(fmt.Sprint("s", [...]int{0, 3, 5, 4, 2, 6}[i%6])), f.visible(r.samples[name])
		y := func(off ha.LogOffset) page.Pixels { // equal offsets are drawn side by side
			return bottom + page.Pixels(2*i) - page.Pixels(min(max(off, lo), hi)-lo)*plotHeight/page.Pixels(max(1, hi-lo))
		}
		f.Labels = append(f.Labels, label{left + 4 + page.Pixels(i)*50, f.Height + 13, "key " + colour, "— " + name})
		f.Curves = append(f.Curves,
			curve{colour, f.steps(list, func(s sample) page.Pixels { return y(s.end) }), name + ": log end"},
			curve{"confirm " + colour, f.steps(list, func(s sample) page.Pixels { return y(s.confirm) }), name + ": confirm offset"})
	}
	f.Height = bottom + page.Pixels(2*len(replicas)) + laneHeight/2
}

// steps is the SVG path of a step function, with gaps where the node was down.
func (w window) steps(list []sample, y func(sample) page.Pixels) string {
	var path strings.Builder
	up := false
	for _, s := range append(slices.Clip(list), sample{at: w.to}) {
		switch {
		case up && s.up:
			fmt.Fprintf(&path, "H%dV%d", w.x(s.at), y(s))
		case up:
			fmt.Fprintf(&path, "H%d", w.x(s.at))
		case s.up:
			fmt.Fprintf(&path, "M%d %d", w.x(s.at), y(s))
		}
		up = s.up
	}
	return path.String()
}

// results draws a histogram for each way in which a client's operation can end.
func (f *figure) results(ops []checker.Op) {
	const bin page.Pixels = 3
	for _, lane := range []label{{Text: "SEND_OK", Style: "s5"}, {Text: "unknown", Style: "s2"}, {Text: "refused", Style: "s3"}, {Text: "read", Style: "s6"}} {
		counts := make([]int, (right-left)/bin+1)
		for _, op := range ops {
			result := results[op.Status]
			if op.Kind == checker.Read {
				result = "read"
			}
			if at := ended(op); result == lane.Text && f.overlaps(at, at) {
				counts[(f.x(at)-left)/bin]++
			}
		}
		f.name(lane.Text)
		most := page.Pixels(slices.Max(counts))
		for i, n := range counts {
			if n > 0 {
				height := max(3, barHeight*page.Pixels(n)/most)
				f.Boxes = append(f.Boxes, box{left + page.Pixels(i)*bin, f.Height + barHeight - height, bin, height, lane.Style, fmt.Sprintf("%d × %s", n, lane.Text)})
			}
		}
		f.Height += laneHeight
	}
}
