package inspect

import (
	"cmp"
	"fmt"
	"io"
	"math"
	"slices"
	"strings"
	"time"

	"lockstep/checker"
	"lockstep/scenarios/internal/harness/hostnames"
	"lockstep/sim/testbed/causal"
)

type lineKind uint8

const (
	traffic   lineKind = iota // a frame, a connection or a disk operation
	happening                 // an event or a start
	landmark                  // a fault, an exit or a change of role: shown from the first line of a message on
)

// line is one line of a trace.
type line struct {
	at       time.Duration
	kind     lineKind
	node     string // where it happens; empty for the whole world
	heading  string // in place of the node
	text     string
	followed bool // it concerns the query's messages
}

// printer writes the lines that a query selects. A nil printer writes no frames.
type printer struct {
	Query
	out       io.Writer
	names     *hostnames.Names
	hindsight *tracer           // of the first run
	remarks   []string          // on the outcome of each fault, in the world's order
	findings  []checker.Finding // not yet printed, in order of time
	matches   int
	err       error
}

func timedFindings(all []checker.Finding) []checker.Finding {
	return slices.SortedStableFunc(slices.Values(all), func(a, b checker.Finding) int { return cmp.Compare(a.At, b.At) })
}

func (p *printer) write(text string) {
	if p.err == nil {
		_, p.err = io.WriteString(p.out, text)
	}
}

func (p *printer) covers(at time.Duration) bool {
	return p.Trace && p.From <= at && at <= cmp.Or(p.To, math.MaxInt64)
}

func (p *printer) print(l line) {
	p.printFindingsBefore(l.at)
	matches := l.followed || len(p.Messages) == 0
	switch {
	case !p.covers(l.at):
		return
	case l.node != "" && !p.selects(l.node):
		return
	case l.kind == traffic && !p.Traffic:
		return
	case matches:
		p.matches++
	case l.kind != landmark || p.matches == 0:
		return
	}
	p.writeLine(l.at, cmp.Or(l.heading, l.node), l.text)
}

func (p *printer) writeLine(at time.Duration, heading, text string) {
	text = p.names.About(heading, text)
	p.write(fmt.Sprintf("%11.6fs  %-9s %s\n", at.Seconds(), heading, strings.ReplaceAll(text, "\n", " ")))
}

func (p *printer) printFindingsBefore(at time.Duration) {
	for len(p.findings) > 0 && time.Duration(p.findings[0].At) < at {
		f := p.findings[0]
		p.findings = p.findings[1:]
		if p.covers(time.Duration(f.At)) && p.Concerns(f.String()) {
			p.writeLine(time.Duration(f.At), "", fmt.Sprintf("FINDING %s/%s: %s", f.Judge, f.Name, f.Text))
		}
	}
}

func (p *printer) finish(end time.Duration) {
	p.printFindingsBefore(math.MaxInt64)
	if p.Trace && p.matches == 0 {
		p.write(fmt.Sprintf("Nothing matches the filters. The run ends at %.3fs, and --message takes whole words.\n", end.Seconds()))
	}
}

// fate and remark allow for a second run that differs from the first, which is reported at its end.
func (p *printer) fate(f *frame) fate {
	if f.number >= len(p.hindsight.fates) {
		return fate{}
	}
	return p.hindsight.fates[f.number]
}

func (p *printer) remark(fault int) string {
	if fault >= len(p.remarks) {
		return ""
	}
	return p.remarks[fault]
}

// frameSent prints a frame at its sender. One that never arrives is also shown to whoever looks at its receiver.
func (p *printer) frameSent(f *frame) {
	if p == nil {
		return
	}
	l := line{at: f.Sent, node: f.From, heading: f.From + " > " + f.To, text: f.Text + f.More, followed: p.fate(f).followed}
	if !p.fate(f).arrived {
		l.text = "(never arrives) " + l.text
		if p.selects(f.To) {
			l.node = f.To
		}
	}
	p.print(l)
}

// frameArrived prints a frame at its receiver, unless it has just been printed at its sender.
func (p *printer) frameArrived(f *frame) {
	if p == nil {
		return
	}
	late := took(f.Arrived - f.Sent)
	if late == "" && p.selects(f.From) && p.covers(f.Sent) {
		return
	}
	p.print(line{at: f.Arrived, node: f.To, heading: f.To + " < " + f.From, text: f.Text + f.More + late, followed: p.fate(f).followed})
}

// took remarks on a frame or a disk operation that was slow.
func took(d time.Duration) string {
	if d < causal.LateAfter {
		return ""
	}
	return fmt.Sprintf(" (took %v)", d.Round(time.Millisecond))
}
