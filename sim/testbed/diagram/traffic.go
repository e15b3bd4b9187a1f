package diagram

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"lockstep/internal/page"
)

// The styles of messages and disk operations.
const (
	Delivered Style = "message"
	Late      Style = "late"
	Lost      Style = "lost" // also a disk operation that failed, and data that a crash took
	Write     Style = "write"
	Sync      Style = "sync"
)

const laneGap page.Pixels = 34 // between two nodes, for the messages

const (
	maxArrows = 500
	maxTicks  = 1000
	maxSteps  = 120 // rows of a table of traffic
)

// Message is one message between two nodes. One that is Lost has no arrival.
type Message struct {
	From, To      string
	Sent, Arrived time.Duration
	Style         Style
	Body, Fate    string // Fate is "" for one that arrives in time
}

func (m Message) text() string {
	if m.Fate == "" {
		return m.Body
	}
	return m.Body + " (" + m.Fate + ")"
}

// DiskOp is an operation on a node's disk, or what a crash took from it.
type DiskOp struct {
	Node  string
	At    time.Duration
	Style Style
	Text  string
}

// Traffic is the messages and disk operations of a run, each in the order of time.
type Traffic struct {
	Messages []Message
	Disk     []DiskOp
}

// within is the part of the traffic that a window shows.
func (t Traffic) within(w Window) Traffic {
	return Traffic{
		slices.DeleteFunc(slices.Clone(t.Messages), func(m Message) bool { return !w.Overlaps(m.Sent, max(m.Sent, m.Arrived)) }),
		slices.DeleteFunc(slices.Clone(t.Disk), func(op DiskOp) bool { return !w.Overlaps(op.At, op.At) }),
	}
}

// Faulty is the part of the traffic that faults have touched.
func (t Traffic) Faulty() Traffic {
	return Traffic{
		slices.DeleteFunc(slices.Clone(t.Messages), func(m Message) bool { return m.Style == Delivered }),
		slices.DeleteFunc(slices.Clone(t.Disk), func(op DiskOp) bool { return op.Style != Lost }),
	}
}

// Rows lists the end of the traffic in a window.
func (t Traffic) Rows(w Window) (rows []Row) {
	t = t.within(w)
	for _, m := range t.Messages {
		rows = append(rows, Row{At: m.Sent, Node: m.From, Text: "to " + m.To + ": " + m.text(), Bad: m.Style != Delivered})
	}
	for _, op := range t.Disk {
		rows = append(rows, Row{At: op.At, Node: op.Node, Text: op.Text, Bad: op.Style == Lost})
	}
	slices.SortStableFunc(rows, func(a, b Row) int { return cmp.Compare(a.At, b.At) })
	return rows[max(0, len(rows)-maxSteps):]
}

// LossRows lists what faults have done to the traffic in a window. Messages that one link loses in a row share a row.
func (t Traffic) LossRows(w Window) []Row {
	var firsts []Message
	var more []int
	open := map[[2]string]int{} // by link, the index of the loss that goes on
	for _, m := range t.within(w).Messages {
		link := [2]string{m.From, m.To}
		if i, losing := open[link]; losing && firsts[i].Fate == m.Fate {
			more[i]++
			continue
		}
		delete(open, link)
		if m.Style == Lost {
			open[link] = len(firsts)
		}
		firsts, more = append(firsts, m), append(more, 0)
	}
	for i, n := range more {
		if n > 0 {
			firsts[i].Fate += fmt.Sprintf("; so are the next %d", n)
		}
	}
	return Traffic{firsts, t.Disk}.Faulty().Rows(w)
}

// thin keeps at most limit of a list, spread evenly.
func thin[T any](list []T, limit int) []T {
	if len(list) <= limit {
		return list
	}
	kept := make([]T, limit)
	for i := range kept {
		kept[i] = list[(i+1)*len(list)/limit-1]
	}
	return kept
}

// Exchange draws a lane for each node with its disk operations below it, and the messages between the lanes.
func (f *Figure) Exchange(r *Recorder, names []string, t Traffic) {
	tops := map[string]page.Pixels{}
	for _, name := range names {
		tops[name] = f.Height
		f.Nodes(r, []string{name})
		f.Height += laneGap
	}
	t = t.within(f.Window)
	if len(t.Messages) > maxArrows {
		t.Messages = thin(t.Faulty().Messages, maxArrows)
	}
	if len(t.Disk) > maxTicks {
		t.Disk = thin(t.Faulty().Disk, maxTicks)
	}
	for _, op := range t.Disk {
		box := Box{f.X(op.At) - 1, tops[op.Node] + LaneHeight, 3, 5, op.Style, fmt.Sprintf("%s (%.6f s)", op.Text, op.At.Seconds())}
		if op.Style != Write { // a write and its sync often share an instant
			box.Y += 6
		}
		f.Boxes = append(f.Boxes, box)
	}
	for _, m := range t.Messages {
		f.arrow(m, tops[m.From], tops[m.To])
	}
}

// arrow draws a message between the lanes at two heights. A lost one ends early, in a cross.
func (f *Figure) arrow(m Message, from, to page.Pixels) {
	if from < to {
		from += BarHeight
	} else if from > to {
		to += BarHeight
	}
	x0, y0, x1, y1 := float64(f.X(m.Sent)), float64(from), float64(f.X(m.Arrived)), float64(to)
	if from == to { // to itself
		y0 -= 8
	}
	var head string
	if m.Style == Lost {
		x1, y1 = x0+4, y1-math.Copysign(min(12, math.Abs(y1-y0)/2), y1-y0)
		head = "m-3 -3l6 6m0 -6l-6 6"
	} else {
		const length, spread = 5, 0.4
		back := math.Atan2(y0-y1, x0-x1)
		head = fmt.Sprintf("l%.1f %.1fM%.0f %.0fl%.1f %.1f", length*math.Cos(back-spread), length*math.Sin(back-spread),
			x1, y1, length*math.Cos(back+spread), length*math.Sin(back+spread))
	}
	f.Curves = append(f.Curves, Curve{m.Style, fmt.Sprintf("M%.0f %.0fL%.0f %.0f%s", x0, y0, x1, y1, head),
		fmt.Sprintf("%s to %s at %.6f s: %s", m.From, m.To, m.Sent.Seconds(), m.text())})
}
