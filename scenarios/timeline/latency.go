package timeline

import (
	"fmt"
	"math"
	"time"

	"lockstep/checker"
	"lockstep/internal/page"
	"lockstep/sim/testbed/diagram"
)

// The latency plot is logarithmic, so that a healthy send and a time-out both show.
const (
	leastLatency             = 100 * time.Microsecond
	mostLatency              = 10 * time.Second
	decadeHeight             = 15
	latencyBin   page.Pixels = 3
)

var resultStyles = map[checker.Status]diagram.Style{checker.Done: "s5", checker.Unknown: "s2", checker.Refused: "s3"}

func latencyHeight(took time.Duration) page.Pixels {
	took = min(max(took, leastLatency), mostLatency)
	return max(1, page.Pixels(math.Round(decadeHeight*math.Log10(float64(took)/float64(leastLatency)))))
}

// drawLatency draws the longest wait among the sends that began at each time, whatever their result.
func drawLatency(f *diagram.Figure, ops []checker.Op) {
	type wait struct {
		took   time.Duration
		status checker.Status
	}
	longest := make([]wait, (diagram.Right-diagram.Left)/latencyBin+1)
	for _, op := range ops {
		began := time.Duration(op.Invoke)
		if op.Kind != checker.Send || !f.Overlaps(began, began) {
			continue
		}
		bin := &longest[(f.X(began)-diagram.Left)/latencyBin]
		if took := time.Duration(op.Ended) - began; took > bin.took { // a send that never ended has no latency
			*bin = wait{took, op.Status}
		}
	}
	f.Name("send latency")
	bottom := f.Height + diagram.BarHeight/2 + latencyHeight(mostLatency)
	for level := time.Millisecond; level < mostLatency; level *= 10 {
		y := bottom - latencyHeight(level)
		f.Labels = append(f.Labels, diagram.Label{X: diagram.Left - 8, Y: y + 4, Style: "name", Text: level.String()})
		f.Curves = append(f.Curves, diagram.Curve{Style: "grid", Path: fmt.Sprintf("M%d %dH%d", diagram.Left, y, diagram.Right), Tip: level.String()})
	}
	for i, w := range longest {
		if w.took == 0 {
			continue
		}
		height := latencyHeight(w.took)
		f.Boxes = append(f.Boxes, diagram.Box{
			X: diagram.Left + page.Pixels(i)*latencyBin, Y: bottom - height, Width: latencyBin, Height: height,
			Style: resultStyles[w.status], Tip: fmt.Sprintf("%s after %v", results[w.status], w.took.Round(time.Microsecond)),
		})
	}
	f.Height = bottom + 4
}
