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
	"lockstep/sim/testbed/diagram"
)

// draw adds the lanes of a cluster.
func (r *recorder) draw(f *diagram.Figure, lanes *diagram.Recorder) {
	setup := &r.run.Setup
	f.Nodes(lanes, slices.Concat(setup.ProxyNodes(), harness.Names(setup.Namesrvs, harness.NamesrvNode), harness.Names(setup.Controllers+setup.Spares(), harness.ControllerNode)))
	for g := range setup.Groups {
		replicas := harness.Names(setup.Brokers(), func(b int) string { return harness.BrokerNode(g, b) })
		f.Height += diagram.LaneHeight / 2
		f.Lane("epoch, in-sync set", r.epochs(harness.GroupName(g)), lanes.Now())
		if leases := r.leases.spans(harness.GroupName(g)); len(leases) > 0 {
			f.Spans("lease", leases)
		}
		f.Nodes(lanes, replicas)
		r.offsets(f, replicas)
	}
	drawResults(f, r.run.Load.Ops)
	drawLatency(f, r.run.Load.Ops)
}

// epochs lists a group's committed epochs and sets. Without controllers there are only epochs.
func (r *recorder) epochs(group string) (states []diagram.State) {
	run := r.run
	for _, e := range run.Judge.Events {
		switch {
		case e.Group != group:
		case e.Kind == event.Elected || e.Kind == event.SetAltered:
			set := r.names.About(group, e.Set.String())
			states = append(states, diagram.State{From: time.Duration(e.At), Style: "record", Text: fmt.Sprintf("e%d: %v", e.Epoch, set)})
		case e.Kind == event.Serving && run.Setup.Controllers == 0:
			states = append(states, diagram.State{From: time.Duration(e.At), Style: "record", Text: fmt.Sprintf("e%d: %s", e.Epoch, e.Node)})
		}
	}
	return states
}

// visible returns the samples in the window, and the one in force when it begins.
func visible(w diagram.Window, list []sample) []sample {
	for len(list) > 1 && list[1].at <= w.From {
		list = list[1:]
	}
	for len(list) > 0 && list[len(list)-1].at > w.To {
		list = list[:len(list)-1]
	}
	return list
}

// offsets plots the log end and the confirm offset of each replica.
func (r *recorder) offsets(f *diagram.Figure, replicas []string) {
	lo, hi := ha.LogOffset(math.MaxInt64), ha.LogOffset(0)
	for _, name := range replicas {
		for _, s := range visible(f.Window, r.samples[name]) {
			if s.up {
				lo, hi = min(lo, s.end), max(hi, s.end)
			}
		}
	}
	if lo > hi {
		return
	}
	bottom := f.Height + diagram.LaneHeight + diagram.PlotHeight
	f.Name("log offset")
	f.Labels = append(f.Labels, diagram.Label{X: diagram.Left - 8, Y: bottom - diagram.PlotHeight + 10, Style: "name", Text: fmt.Sprint(int64(hi))}, diagram.Label{X: diagram.Left - 8, Y: bottom, Style: "name", Text: fmt.Sprint(int64(lo))})
	for i, name := range replicas {
		colour, list := diagram.Style(fmt.Sprint("s", [...]int{0, 3, 5, 4, 2, 6}[i%6])), visible(f.Window, r.samples[name])
		y := func(off ha.LogOffset) page.Pixels { // equal offsets are drawn side by side
			return bottom + page.Pixels(2*i) - page.Pixels(min(max(off, lo), hi)-lo)*diagram.PlotHeight/page.Pixels(max(1, hi-lo))
		}
		f.Labels = append(f.Labels, diagram.Label{X: diagram.Left + 4 + page.Pixels(i)*110, Y: f.Height + 13, Style: "key " + colour, Text: "— " + name})
		f.Curves = append(f.Curves,
			diagram.Curve{Style: colour, Path: steps(f.Window, list, func(s sample) page.Pixels { return y(s.end) }), Tip: name + ": log end"},
			diagram.Curve{Style: "confirm " + colour, Path: steps(f.Window, list, func(s sample) page.Pixels { return y(s.confirm) }), Tip: name + ": confirm offset"})
	}
	f.Height = bottom + page.Pixels(2*len(replicas)) + diagram.LaneHeight/2
}

// steps is the SVG path of a step function, with gaps where the node was down.
func steps(w diagram.Window, list []sample, y func(sample) page.Pixels) string {
	var path strings.Builder
	up := false
	for _, s := range append(slices.Clip(list), sample{at: w.To}) {
		switch {
		case up && s.up:
			fmt.Fprintf(&path, "H%dV%d", w.X(s.at), y(s))
		case up:
			fmt.Fprintf(&path, "H%d", w.X(s.at))
		case s.up:
			fmt.Fprintf(&path, "M%d %d", w.X(s.at), y(s))
		}
		up = s.up
	}
	return path.String()
}

// drawResults draws a histogram for each way in which a client's operation can end.
func drawResults(f *diagram.Figure, ops []checker.Op) {
	const bin page.Pixels = 3
	for _, lane := range []diagram.Label{{Text: "SEND_OK", Style: "s5"}, {Text: "unknown", Style: "s2"}, {Text: "refused", Style: "s3"}, {Text: "read", Style: "s6"}} {
		counts := make([]int, (diagram.Right-diagram.Left)/bin+1)
		for _, op := range ops {
			result := results[op.Status]
			if op.Kind == checker.Read {
				result = "read"
			}
			if at := ended(op); result == lane.Text && f.Overlaps(at, at) {
				counts[(f.X(at)-diagram.Left)/bin]++
			}
		}
		f.Name(lane.Text)
		most := page.Pixels(slices.Max(counts))
		for i, n := range counts {
			if n > 0 {
				height := max(3, diagram.BarHeight*page.Pixels(n)/most)
				f.Boxes = append(f.Boxes, diagram.Box{X: diagram.Left + page.Pixels(i)*bin, Y: f.Height + diagram.BarHeight - height, Width: bin, Height: height, Style: lane.Style, Tip: fmt.Sprintf("%d × %s", n, lane.Text)})
			}
		}
		f.Height += diagram.LaneHeight
	}
}
