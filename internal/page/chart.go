package page

import (
	"math"
	"time"
)

// Chart is a time axis with one lane for each subject, for bar charts and timelines alike.
type Chart struct {
	Title  string
	Series []string // the legend; there are eight colours
	Lanes  []Lane
	Limit  time.Duration // drawn as a vertical line, unless 0
}

// Lane is one labelled row of a chart.
type Lane struct {
	Label string
	Spans []Span
	Note  string // printed behind the last span
}

// Span is an interval in a lane.
type Span struct {
	From, To time.Duration
	Series   int // index in Chart.Series
}

// Pixels is a coordinate in the chart's view box, which is 1000 wide.
type Pixels int

const (
	axisLeft   Pixels = 310
	axisWidth  Pixels = 580
	laneHeight Pixels = 26
	maxTicks          = 8
)

// End is where the lane's last span ends.
func (l Lane) End() (end time.Duration) {
	for _, s := range l.Spans {
		end = max(end, s.To)
	}
	return end
}

// Ticks are round times from 0 to the end of the data or beyond.
func (c Chart) Ticks() []time.Duration {
	end := max(c.Limit, time.Millisecond)
	for _, l := range c.Lanes {
		end = max(end, l.End())
	}
	step := TickStep(end)
	ticks := []time.Duration{0}
	for at := time.Duration(0); at < end; at += step {
		ticks = append(ticks, at+step)
	}
	return ticks
}

// X is the position of a time.
func (c Chart) X(at time.Duration) Pixels {
	ticks := c.Ticks()
	return axisLeft + Pixels(math.Round(float64(axisWidth)*float64(at)/float64(ticks[len(ticks)-1])))
}

// Width is the length of a span. One that is not empty stays visible.
func (c Chart) Width(s Span) Pixels {
	if s.To <= s.From {
		return 0
	}
	return max(1, c.X(s.To)-c.X(s.From))
}

// Y is the top of a lane. The axis is above lane 0.
func (Chart) Y(lane int) Pixels { return Pixels(lane+1) * laneHeight }

// TickStep is a round distance between the ticks of an axis of the given length.
func TickStep(length time.Duration) time.Duration {
	step := time.Millisecond
	for i := 0; step < length/maxTicks; i++ {
		step = step / 2 * [...]time.Duration{4, 5, 4}[i%3] // 1, 2, 5, 10
	}
	return step
}
