package timeline

import (
	"fmt"
	"strings"
	"time"

	"lockstep/internal/page"
)

// The view box is 1000 wide.
const (
	left       page.Pixels = 100
	right      page.Pixels = 970
	top        page.Pixels = 40
	barHeight  page.Pixels = 17
	laneHeight page.Pixels = 21
	plotHeight page.Pixels = 100
	charWidth  page.Pixels = 7
)

// figure is an SVG drawing that grows downwards, lane by lane.
type figure struct {
	window
	Title         string
	Height        page.Pixels
	Violation     page.Pixels // 0 for none
	Ticks, Labels []label
	Boxes         []box
	Curves        []curve
}

type label struct {
	X, Y  page.Pixels
	Style style
	Text  string
}

type box struct {
	X, Y, Width, Height page.Pixels
	Style               style
	Tip                 string
}

type curve struct {
	Style     style
	Path, Tip string
}

// x is the position of a time. Times outside the window are at its edges.
func (w window) x(at time.Duration) page.Pixels {
	return left + page.Pixels((min(max(at, w.from), w.to)-w.from)*time.Duration(right-left)/(w.to-w.from))
}

func (w window) overlaps(from, to time.Duration) bool { return from <= w.to && to >= w.from }

func newFigure(w window) *figure {
	f := &figure{window: w, Title: w.title, Height: top}
	step := page.TickStep(w.to - w.from)
	for at := (w.from + step - 1).Truncate(step); at <= w.to; at += step {
		f.Ticks = append(f.Ticks, label{X: w.x(at), Text: fmt.Sprintf("%.7g s", at.Seconds())})
	}
	return f
}

// name labels the current lane.
func (f *figure) name(text string) {
	f.Labels = append(f.Labels, label{left - 8, f.Height + 13, "name", text})
}

// span draws an interval. One of no length stays visible.
func (f *figure) span(from, to time.Duration, y, height page.Pixels, s style, text string) box {
	b := box{f.x(from), y, max(2, f.x(to)-f.x(from)), height, s, fmt.Sprintf("%s (%.3f s to %.3f s)", text, from.Seconds(), to.Seconds())}
	f.Boxes = append(f.Boxes, b)
	return b
}

func textWidth(text string) page.Pixels { return page.Pixels(len(text)+1) * charWidth }

// lane draws states that follow each other until end, each with as much of its text as fits.
func (f *figure) lane(name string, states []state, end time.Duration) {
	f.name(name)
	for i, s := range states {
		to := end
		if i+1 < len(states) {
			to = states[i+1].from
		}
		if !f.overlaps(s.from, to) {
			continue
		}
		b, text := f.span(s.from, to, f.Height, barHeight, s.style, s.text), s.text
		for text != "" && textWidth(text) > b.Width {
			text = text[:max(0, strings.LastIndexAny(text, ",:"))]
		}
		if text != "" {
			f.Labels = append(f.Labels, label{b.X + 4, b.Y + 13, "inside " + s.style, text})
		}
	}
	f.Height += laneHeight
}
