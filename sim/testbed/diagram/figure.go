package diagram

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"lockstep/internal/page"
)

// The view box is 1000 wide.
const (
	Left       page.Pixels = 120
	Right      page.Pixels = 970
	top        page.Pixels = 40
	BarHeight  page.Pixels = 17
	LaneHeight page.Pixels = 21
	PlotHeight page.Pixels = 100
	charWidth  page.Pixels = 7
)

// Figure is an SVG drawing that grows downwards, lane by lane.
type Figure struct {
	Window
	Height        page.Pixels
	Violation     page.Pixels // 0 for none
	Alarm         string      // the label of the violation
	Ticks, Labels []Label
	Boxes         []Box
	Curves        []Curve
}

// Label is a text.
type Label struct {
	X, Y  page.Pixels
	Style Style
	Text  string
}

// Box is a rectangle.
type Box struct {
	X, Y, Width, Height page.Pixels
	Style               Style
	Tip                 string
}

// Curve is an SVG path.
type Curve struct {
	Style     Style
	Path, Tip string
}

// X is the position of a time. Times outside the window are at its edges.
func (w Window) X(at time.Duration) page.Pixels {
	return Left + page.Pixels((min(max(at, w.From), w.To)-w.From)*time.Duration(Right-Left)/(w.To-w.From))
}

// Overlaps reports whether the window shows a part of an interval.
func (w Window) Overlaps(from, to time.Duration) bool { return from <= w.To && to >= w.From }

func newFigure(w Window) *Figure {
	f := &Figure{Window: w, Height: top}
	step := page.TickStep(w.To - w.From)
	for at := (w.From + step - 1).Truncate(step); at <= w.To; at += step {
		f.Ticks = append(f.Ticks, Label{X: w.X(at), Text: fmt.Sprintf("%.7g s", at.Seconds())})
	}
	return f
}

// Name labels the current lane.
func (f *Figure) Name(text string) {
	f.Labels = append(f.Labels, Label{Left - 8, f.Height + 13, "name", text})
}

// span draws an interval. One of no length stays visible.
func (f *Figure) span(from, to time.Duration, y, height page.Pixels, s Style, text string) Box {
	b := Box{f.X(from), y, max(2, f.X(to)-f.X(from)), height, s, fmt.Sprintf("%s (%.3f s to %.3f s)", text, from.Seconds(), to.Seconds())}
	f.Boxes = append(f.Boxes, b)
	return b
}

func textWidth(text string) page.Pixels { return page.Pixels(len(text)+1) * charWidth }

// bar draws an interval with as much of its text as fits.
func (f *Figure) bar(s Span, y page.Pixels) {
	b, text := f.span(s.From, s.To, y, BarHeight, s.Style, s.Text), s.Text
	for text != "" && textWidth(text) > b.Width {
		text = text[:max(0, strings.LastIndexAny(text, ",:"))]
	}
	if text != "" {
		f.Labels = append(f.Labels, Label{b.X + 4, b.Y + 13, "inside " + s.Style, text})
	}
}

// Lane draws states that follow each other until end.
func (f *Figure) Lane(name string, states []State, end time.Duration) {
	f.Name(name)
	for i, s := range states {
		to := end
		if i+1 < len(states) {
			to = states[i+1].From
		}
		if f.Overlaps(s.From, to) {
			f.bar(Span{s.From, to, s.Style, s.Text}, f.Height)
		}
	}
	f.Height += LaneHeight
}

// Span is an interval with a text.
type Span struct {
	From, To time.Duration
	Style    Style
	Text     string
}

// Spans draws intervals, which are in the order of their beginnings. The lane gets another row only where they overlap.
func (f *Figure) Spans(name string, spans []Span) {
	f.Name(name)
	ends := []time.Duration{0} // of each row's last span
	for _, s := range spans {
		if !f.Overlaps(s.From, s.To) {
			continue
		}
		row := slices.IndexFunc(ends, func(end time.Duration) bool { return end <= s.From })
		if row < 0 {
			row, ends = len(ends), append(ends, 0)
		}
		ends[row] = s.To
		f.bar(s, f.Height+page.Pixels(row)*LaneHeight)
	}
	f.Height += page.Pixels(len(ends)) * LaneHeight
}
