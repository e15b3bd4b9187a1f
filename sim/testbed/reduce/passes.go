package reduce

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"lockstep/sim"
	"lockstep/sim/testbed/script"
)

const (
	second = int64(time.Second)
	// otherSeeds is how many noise seeds a removal gets before the fault counts as needed.
	otherSeeds = 12
)

// dropRanges offers drop ever shorter ranges of a list, last first.
func dropRanges(length func() int, drop func(from, to int)) {
	for size := length(); size > 0; size /= 2 {
		for to := length(); to > 0; to -= size {
			drop(max(0, to-size), to)
		}
	}
}

func (s *search) dropFaults() {
	dropRanges(func() int { return len(s.Plan.Faults) }, func(from, to int) {
		s.try(func(p *sim.Plan) {
			kept := slices.DeleteFunc(slices.Clone(p.Faults[from:to]), s.optional)
			p.Faults = slices.Replace(p.Faults, from, to, kept...)
		})
	})
}

func (s *search) dropChoices() {
	dropRanges(func() int { return len(s.Plan.Choices) }, func(from, to int) {
		s.try(func(p *sim.Plan) { p.Choices = slices.Delete(p.Choices, from, to) })
	})
}

// optional protects a drill's named stages, such as the operator's repair, under a liveness
// finding: without them a correct cluster would stay down too.
func (s *search) optional(f *sim.Fault) bool {
	return s.want.Judge() != "liveness" || !strings.HasPrefix(f.Text, script.StagePrefix) || strings.Contains(f.Text, " ")
}

// dropWithOtherNoise removes one fault that only served to shift the timing of a race.
func (s *search) dropWithOtherNoise() {
	for seed := range uint64(otherSeeds) {
		for i, f := range s.Plan.Faults {
			if s.optional(f) && s.try(func(p *sim.Plan) { p.Seed, p.Faults = seed+1, slices.Delete(p.Faults, i, i+1) }) {
				return
			}
		}
	}
}

func (s *search) shrinkCluster() {
	for _, size := range s.subject.Sizes {
		text, _ := s.Plan.Setting(size.Option)
		now, _ := strconv.Atoi(text) // 0 if the plan leaves it out
		for _, n := range size.Values {
			if n >= now || s.try(func(p *sim.Plan) { p.Set(size.Option, strconv.Itoa(n)) }) {
				break
			}
		}
	}
}

// dropNoise resets the simulated hardware.
func (s *search) dropNoise() {
	hardware := func(x sim.Setting) bool { return strings.Contains(x.Name, ".") }
	s.try(func(p *sim.Plan) { p.Settings = slices.DeleteFunc(p.Settings, hardware) })
	for _, name := range s.subject.Noise {
		if value, _ := s.Plan.Setting(name); value == "true" {
			s.try(func(p *sim.Plan) { p.Set(name, "false") })
		}
	}
}

// dropOptional leaves out the optional settings: all of them, or else halves, and so on down to single ones.
func (s *search) dropOptional() {
	if s.subject.Optional == nil {
		return
	}
	var drop func(some []sim.Setting)
	drop = func(some []sim.Setting) {
		without := func(p *sim.Plan) {
			p.Settings = slices.DeleteFunc(p.Settings, func(x sim.Setting) bool { return slices.Contains(some, x) })
		}
		if len(some) > 0 && !s.try(without) && len(some) > 1 {
			drop(some[:len(some)/2])
			drop(some[len(some)/2:])
		}
	}
	drop(slices.DeleteFunc(slices.Clone(s.Plan.Settings), func(x sim.Setting) bool { return !s.subject.Optional(x) }))
}

// refinements are the optional parts of an action's text: further targets, and a chained step's timing.
var refinements = []*regexp.Regexp{regexp.MustCompile(`[@\w/]+,`), regexp.MustCompile(`,[@\w/]+| on=\S+ within=\S+| (after|disk)=\S+`)}

// narrowFaults removes targets and conditions from each fault.
func (s *search) narrowFaults() {
	without := func(list []string, k int) []string { return slices.Concat(list[:k], list[k+1:]) }
	for i, f := range s.Plan.Faults {
		edit := func(change func(f *sim.Fault)) { s.try(func(p *sim.Plan) { change(p.Faults[i]) }) }
		for k := len(f.Nodes) - 1; k >= 0 && len(s.Plan.Faults[i].Nodes) > 1; k-- {
			edit(func(f *sim.Fault) { f.Nodes = without(f.Nodes, k) })
		}
		for j, side := range f.Sides {
			for k := len(side) - 1; k >= 0 && len(s.Plan.Faults[i].Sides[j]) > 1; k-- {
				edit(func(f *sim.Fault) {
					f.Sides = slices.Clone(f.Sides)
					f.Sides[j] = without(f.Sides[j], k)
				})
			}
		}
		for _, part := range refinements {
			for _, at := range slices.Backward(part.FindAllStringIndex(s.Plan.Faults[i].Text, -1)) {
				edit(func(f *sim.Fault) { f.Text = f.Text[:at[0]] + f.Text[at[1]:] })
			}
		}
	}
}

// shortenFaults gives each fault the shortest round duration that keeps the finding.
func (s *search) shortenFaults() {
	for i, f := range s.Plan.Faults {
		for _, lasts := range []int64{second / 10, second, 2 * second, 5 * second, 10 * second, 20 * second} {
			if lasts >= f.For || !s.optional(f) || s.try(func(p *sim.Plan) { p.Faults[i].For = lasts }) {
				break
			}
		}
	}
}

// closeGaps moves each timed fault earlier, together with all that follow it.
func (s *search) closeGaps() {
	for i := range s.Plan.Faults {
		at, previous := s.Plan.Faults[i].When.At, s.subject.Start
		for _, f := range s.Plan.Faults {
			if f.When.At < at {
				previous = max(previous, f.When.At)
			}
		}
		gap := at - previous
		// A multiple of 5 s keeps the fault's phase against the periodic timers.
		for _, by := range []int64{gap - second, gap - gap%(5*second), gap / 2} {
			if by >= second && s.optional(s.Plan.Faults[i]) && s.try(func(p *sim.Plan) { advance(p, at, by) }) {
				break
			}
		}
	}
}

func advance(p *sim.Plan, from, by int64) {
	for _, f := range p.Faults {
		if f.When.At >= from {
			f.When.At -= by
		}
	}
}

// endSooner heals the cluster soon after the last fault.
func (s *search) endSooner() {
	before, last := s.Case, s.subject.Start
	for _, f := range s.Plan.Faults {
		last = max(last, f.When.At+f.When.Delay+f.For)
	}
	for _, slack := range []time.Duration{time.Second, 5 * time.Second, 20 * time.Second} {
		phase := time.Duration(last-s.subject.Start).Truncate(time.Second) + slack
		if s.try(func(p *sim.Plan) { p.Set(s.subject.PhaseOption, phase.String()) }) {
			if s.Report.SimulatedSeconds >= before.Report.SimulatedSeconds {
				s.Case = before
			}
			return
		}
	}
}
