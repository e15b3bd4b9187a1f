package drillfile

import (
	"regexp"
	"slices"
	"strings"

	"lockstep/scenarios/internal/harness"
	"lockstep/sim"
)

// openRole matches the roles of one node that say nothing of which node that is.
var openRole = regexp.MustCompile(`^(leader|follower|(master|slave)(/[a-z])?)$`)

// annotate tells the run which line each entry of its plan comes from. A plan that was shrunk or
// edited may lack faults of the file, or have others.
func (s *spec) annotate(r *harness.Run) {
	rest := s.faults
	for _, planned := range r.Plan.Faults {
		i := slices.IndexFunc(rest, func(f fault) bool { return f.became(planned) })
		if i < 0 {
			continue
		}
		f, entry := rest[i], r.Faults.Entry(planned)
		rest = rest[i+1:]
		entry.Line, entry.Written = f.line, f.key+" "+f.written
		for _, t := range slices.Concat(f.sides...) {
			if openRole.MatchString(t.written) {
				entry.Open = append(entry.Open, t.name)
			}
		}
	}
}

// became reports whether a plan's entry may have been drawn from the item.
func (f *fault) became(planned *sim.Fault) bool {
	if f.isLoadStep() {
		return planned.Text == harness.StagePrefix+harness.LoadStage && planned.Arg == f.arg
	}
	if f.isLoader() {
		return strings.HasPrefix(planned.Text, harness.StagePrefix+harness.LoaderStage) && planned.Arg == f.arg
	}
	return strings.HasSuffix(planned.Text, f.key+" "+f.targets())
}
