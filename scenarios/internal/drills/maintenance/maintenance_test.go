package maintenance

import (
	"flag"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"lockstep/internal/prng"
	"lockstep/internal/sample"
	"lockstep/scenarios/internal/harness"
)

var (
	triples = flag.Int("triples", 300, "draw so many triples for each variant")
	seed    = flag.Uint64("seed", 1, "draws the triples and the timing")
	only    = flag.String("sequences", "", "run all pairs and triples whose name matches this expression, and no others")
)

func nameOf(v harness.Variant, q sequence) string {
	return fmt.Sprintf("%s: %s", v, strings.Trim(fmt.Sprint(q), "[]"))
}

// chosen lists the sequences that the flags ask for.
func chosen(v harness.Variant, rnd *prng.Source) []sequence {
	list, rest := sequencesOf(v, 2), sequencesOf(v, 3)
	if *only != "" {
		wanted := regexp.MustCompile(*only)
		return slices.DeleteFunc(append(list, rest...), func(q sequence) bool { return !wanted.MatchString(nameOf(v, q)) })
	}
	for range min(*triples, len(rest)) {
		i := rnd.Intn(len(rest))
		list = append(list, rest[i])
		rest = slices.Delete(rest, i, i+1)
	}
	return list
}

func TestSequences(t *testing.T) {
	rnd := prng.New(*seed)
	type trial struct {
		variant harness.Variant
		steps   sequence
	}
	var trials []trial
	for _, v := range variants {
		for _, q := range chosen(v, rnd) {
			trials = append(trials, trial{v, q})
		}
	}
	if *only == "" {
		trials = sample.Of(t, 60, trials, func(x trial) string { return nameOf(x.variant, x.steps) })
	}
	for _, x := range trials {
		play(t, x.variant, x.steps)
	}
}

// Each of these once stopped writes for half a minute, or reordered sends.
func TestKnownSequences(t *testing.T) {
	for _, v := range []harness.Variant{allInSync, count} {
		play(t, v, sequence{{lose, slave}, {restart, slave}})
		play(t, v, sequence{{restart, master}, {lose, master}, {action: replace}})
		play(t, v, sequence{{action: switchMaster}, {action: switchMaster}})
	}
}

func play(t *testing.T, v harness.Variant, q sequence) {
	t.Helper()
	name, fixed := nameOf(v, q), *drill
	fixed.Faults = q.plan
	options := harness.RunOptions{Settings: []harness.Option{v.Option()}}
	r, report, err := harness.Execute(&fixed, prng.Hash(*seed, prng.HashString(name))>>32, options)
	if err != nil {
		t.Fatalf("%s: %v", name, err)
	}
	for _, done := range *harness.State[[]*outcome](r) {
		limit, _ := done.limit()
		t.Logf("%s: %v pauses %.1fs of %v; quorum lost %v, blind start %v, broker absent %v",
			name, done, done.pause.Seconds(), limit, done.quorumLost, done.blindStart, done.brokerAbsent)
	}
	for _, clause := range drill.Assertions {
		if clause.Check(r) == harness.Moot {
			t.Errorf("%s: %q was not put to the test", name, clause.Name)
		}
	}
	if report.Verdict != harness.Pass {
		t.Errorf("%s: %s: %s\n%s", name, report.Verdict, report.Reason, r.Plan.Format())
	}
}
