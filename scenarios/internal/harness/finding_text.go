package harness

import (
	"strings"

	"lockstep/checker"
	"lockstep/internal/panicsite"
	"lockstep/scenarios/internal/harness/hostnames"
	"lockstep/scenarios/internal/harness/judge"
	"lockstep/sim"
)

// worldFinding words a finding of the simulator. A panic or a broken invariant gets its file and line.
func worldFinding(f sim.Finding) checker.Finding {
	return checker.Finding{Judge: "world", Name: f.Kind, Text: f.Node + ": " + f.Text + panicsite.Note(f.Stack), At: f.At}
}

// HostNames rewrites texts about a finished run, so that they call each broker by its host.
func (r *Run) HostNames() *hostnames.Names {
	if r.Truth == nil {
		return nil
	}
	return hostnames.New(judge.Holders(r.Truth))
}

// nameHosts rewrites the findings and the failed assertions. A run without findings does no work for it.
func (r *Run) nameHosts(rep *Report) {
	if len(r.Findings) == 0 {
		return
	}
	names := r.HostNames()
	for i := range r.Findings {
		f := &r.Findings[i]
		f.Text = names.About(r.groupOfMessageIn(f.Text), f.Text)
	}
	for i := range rep.Assertions {
		rep.Assertions[i].Detail = names.In(rep.Assertions[i].Detail)
	}
	for i, line := range rep.Consequences {
		rep.Consequences[i] = names.About(r.groupOfMessageIn(line), line)
	}
}

// groupOfMessageIn is the group that has answered for the first message that a text names, or "".
func (r *Run) groupOfMessageIn(text string) string {
	separates := func(c rune) bool { return strings.ContainsRune(" ,:;()", c) }
	for word := range strings.FieldsFuncSeq(text, separates) {
		if promises := r.Judge.Ledger.Promises(word); len(promises) > 0 {
			return promises[0].Group
		}
	}
	return ""
}
