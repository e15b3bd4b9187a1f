package drillfile

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"

	"lockstep/internal/event"
	"lockstep/scenarios/internal/harness"
	"lockstep/sim"
)

const maxFaults = 1000

// fault is one item of "faults". Its entry is the one that names the kind.
type fault struct {
	entry
	sides            [][]target // one, unless it is a network fault
	written          string     // the targets, as the file spells them
	separator        string     // between the sides
	at, after, lasts interval[time.Duration]
	on               event.Kind
	occurrence, arg  int64
	inFlight         int // of a loader
}

// amounts names the key that sets Fault.Arg, for the kinds that need one.
var amounts = map[sim.FaultKind]string{
	sim.SlowCPU: "factor", sim.DiskSlow: "factor", sim.Loss: "permille", sim.Corrupt: "permille",
	sim.Delay: "by", sim.WallStep: "by", sim.Bandwidth: "bytes-per-second", sim.DiskBandwidth: "bytes-per-second", sim.ClockDrift: "ppm",
}

func (f *fault) kind() sim.FaultKind { return sim.FaultKind(f.key) }

func (s *spec) readFaults(list entry) {
	if list.value.Kind != yaml.SequenceNode || len(list.value.Content) > maxFaults {
		s.fail(list, fmt.Sprintf(`write a list of up to %d items such as "- crash: master"`, maxFaults))
	}
	for _, item := range list.value.Content {
		if s.err == nil {
			s.faults = append(s.faults, s.readFault(entry{"fault", item.Line, resolved(item)}))
		}
	}
}

// faultKinds are the kinds that a file may name.
func faultKinds() []sim.FaultKind {
	return slices.DeleteFunc(sim.Kinds(), func(k sim.FaultKind) bool { return k == sim.Action })
}

func (p *parser) readFault(item entry) fault {
	kinds := faultKinds()
	entries := p.mapping(item)
	i := slices.IndexFunc(entries, func(e entry) bool { return slices.Contains(kinds, sim.FaultKind(e.key)) })
	if i < 0 && slices.ContainsFunc(entries, func(e entry) bool { return e.key == harness.LoaderStage }) {
		return p.readLoader(item)
	}
	if i < 0 && slices.ContainsFunc(entries, func(e entry) bool { return e.key == harness.LoadStage }) {
		return p.readLoadStep(item)
	}
	if i < 0 {
		p.fail(item, fmt.Sprintf(`write "KIND: TARGET", where KIND is one of %v, or "rate: N" for a step of load, or "loader: N"`, kinds))
		return fault{}
	}
	f := fault{entry: entries[i], occurrence: 1}
	keys, amount := []string{f.key, "at", "on"}, amounts[f.kind()]
	if f.kind().Lasts() {
		keys = append(keys, "for")
	}
	if slices.ContainsFunc(entries, func(e entry) bool { return e.key == "on" }) {
		keys = append(keys, "after", "occurrence")
	}
	if amount != "" {
		keys = append(keys, amount)
	}
	for _, e := range p.mapping(item, keys...) {
		switch e.key {
		case "at":
			f.at = p.times(e)
		case "after":
			f.after = p.times(e)
		case "for":
			f.lasts = p.length(e)
		case "on":
			f.on = p.event(e, p.text(e))
		case "occurrence":
			if f.occurrence = p.integer(e); f.occurrence < 1 {
				p.fail(e, "write 1 or more")
			}
		case amount:
			f.arg = p.amount(e, f.kind())
		}
	}
	if amount != "" && f.arg == 0 {
		p.fail(f.entry, fmt.Sprintf("add %q with a value other than 0", amount))
	}
	p.readTargets(&f)
	return f
}

// length reads the value of "for".
func (p *parser) length(e entry) interval[time.Duration] {
	lasts := p.times(e)
	if lasts.lo == 0 {
		p.fail(e, "write a time above 0s, or leave it out for a lasting fault")
	}
	return lasts
}

func (p *parser) amount(e entry, kind sim.FaultKind) int64 {
	probe := sim.Fault{Kind: kind, Nodes: []string{"a1"}}
	if kind.Network() {
		probe = sim.Fault{Kind: kind, Shape: sim.Split, Sides: [][]string{{"a1"}, {"a2"}}}
	}
	switch kind {
	case sim.Delay:
		probe.Arg = int64(p.duration(e))
	case sim.WallStep:
		step, err := time.ParseDuration(p.word(e))
		if err != nil {
			p.fail(e, "write a time such as 10m or -2h")
		}
		probe.Arg = step.Milliseconds()
	default:
		probe.Arg = p.integer(e)
	}
	if err := probe.Validate(); err != nil {
		p.fail(e, err.Error())
	}
	return probe.Arg
}

// list reads "a, b" or [a, b].
func (p *parser) list(e entry) string {
	if e.value.Kind != yaml.SequenceNode {
		return p.word(e)
	}
	var words []string
	for _, n := range e.value.Content {
		words = append(words, p.word(entry{e.key, n.Line, resolved(n)}))
	}
	return strings.Join(words, ",")
}

func (p *parser) readTargets(f *fault) {
	text := p.list(f.entry)
	f.written = text
	if f.separator = "|"; strings.Contains(text, ">") {
		f.separator = ">"
	}
	sides := strings.Split(text, f.separator)
	switch network := f.kind().Network(); {
	case !network && len(sides) > 1:
		p.fail(f.entry, "only network faults have sides; separate targets with commas")
	case f.separator == ">" && len(sides) > 2:
		p.fail(f.entry, "a one-way fault has two sides")
	case network && len(sides) == 1:
		sides = append(sides, rest)
	}
	named := map[string]bool{}
	for _, side := range sides {
		var targets []target
		for word := range strings.SplitSeq(side, ",") {
			t, ok := parseTarget(word)
			switch {
			case !ok:
				p.fail(f.entry, fmt.Sprintf("unknown target %q; %s", word, targetHelp))
			case named[t.name]:
				p.fail(f.entry, word+" is named twice")
			case t.name == rest && len(sides) == 1:
				p.fail(f.entry, "rest is a side of a network fault")
			case strings.HasSuffix(t.name, subject) && f.on == event.None:
				p.fail(f.entry, `subject is the node of an event; add "on"`)
			}
			t.written = strings.TrimPrefix(word, "@")
			named[t.name], targets = true, append(targets, t)
		}
		f.sides = append(f.sides, targets)
	}
}

// targets spells the fault's targets as a plan does.
func (f *fault) targets() string {
	var sides []string
	for _, side := range f.sides {
		var names []string
		for _, t := range side {
			names = append(names, t.name)
		}
		sides = append(sides, strings.Join(names, ","))
	}
	return strings.Join(sides, f.separator)
}

// draw makes the fault's plan entry.
func (f *fault) draw(c *harness.Cast) *sim.Fault {
	if f.isLoadStep() {
		return harness.LoadStep(c.Between(f.at.lo, f.at.hi), c.Drawn(f.lasts.lo, f.lasts.hi), int(f.arg))
	}
	if f.isLoader() {
		return harness.LoaderStep(c.Between(f.at.lo, f.at.hi), c.Drawn(f.lasts.lo, f.lasts.hi), f.inFlight, int(f.arg))
	}
	targets := f.targets()
	drawn := harness.Strike(f.kind(), c.Between(f.at.lo, f.at.hi), c.Drawn(f.lasts.lo, f.lasts.hi), targets)
	if f.on != event.None {
		drawn.Text = fmt.Sprintf(triggerFormat, f.on, f.occurrence, c.Drawn(f.after.lo, f.after.hi), f.key, targets)
	}
	return harness.WithArg(drawn, f.arg)
}
