package judge

import (
	"slices"

	"lockstep/checker"
)

// An open world may rewrite a group's history on purpose. The judges of features would each need their own
// picture of what clients may see after that. Instead, one filter counts their later findings as excused.

// RewriteCause names a way in which a world rewrites history. It is also the mark of such a run.
type RewriteCause string

// The causes. Ordinary truncations, bit rot and expiry rewrite nothing.
const (
	UncleanElection RewriteCause = "rewritten by an unclean election"
	ExcusedLoss     RewriteCause = "rewritten by an excused loss"
	SkipRequest     RewriteCause = "rewritten by a skip"
	Forgery         RewriteCause = "rewritten by a forged record"
	FullRollback    RewriteCause = "rewritten by a rollback of all controllers"
)

// NoteRewrite starts the filter, if this is the first rewrite of an open random world without exactLoss.
func NoteRewrite(j *Judge, cause RewriteCause) {
	filtered := j.truth.Unscripted && !j.setup.Strict && !j.setup.ExactLoss
	if filtered && j.rewrittenAt == 0 {
		j.rewrittenAt = j.now()
		j.Marks[string(cause)]++
	}
}

// scope says until when a kind of finding fails a run.
type scope uint8

const (
	untilRewrite scope = iota
	untilFork          // see fork.go
	always
)

// findingRule is how the filter treats a kind of finding.
type findingRule struct {
	scope scope
	// backdated is set if the finding is made at the end of the run, and carries no time or that of an
	// operation. Its time then does not show that the breach came before a rewrite.
	backdated bool
}

// findingRules are found by "judge/name", then by the judge. Any other finding is about a feature, and is
// made as the breach happens.
var findingRules = map[string]findingRule{
	"world":       {scope: always},
	"plan":        {scope: always},
	"activity":    {scope: always},
	"liveness":    {scope: always},
	"convergence": {scope: always},
	"repair":      {scope: always},
	"strict":      {scope: always},

	// These answers do not depend on what a broker's log holds.
	"answer/wrong-namesrv":    {scope: always},
	"answer/wrong-controller": {scope: always},
	"answer/wrong-proxy":      {scope: always},

	"invariant":             {scope: untilFork},
	"members":               {scope: untilFork},
	"ledger":                {scope: untilFork},
	"queue":                 {scope: untilFork, backdated: true},
	"register/vacuous":      {scope: untilFork, backdated: true},
	"promise/expired-early": {scope: untilFork},

	// No rewrite explains two leases at once.
	"promise/lease-granted-twice": {scope: untilFork},

	// Nor does it explain a consumer that spins, or a send that only looks stored.
	"position/spin":       {scope: untilFork},
	"promise/silent-drop": {scope: untilFork},

	// These are losses too: the log holds a message, and its consumers never get it.
	"pending/lost":        {scope: untilFork, backdated: true},
	"pop/never-delivered": {scope: untilFork},
	"pop/never-returns":   {scope: untilFork},
	"pop/vanished":        {scope: untilFork},
	"position/skip":       {scope: untilFork},
	"position/stuck":      {scope: untilFork},
	"grpc/skipped":        {scope: untilFork},

	"ledger/seen-lost":    {scope: untilRewrite},
	"ledger/change-lost":  {scope: untilRewrite},
	"queue/read-lost":     {scope: untilRewrite, backdated: true},
	"register":            {scope: untilRewrite, backdated: true},
	"pending":             {scope: untilRewrite, backdated: true},
	"pending/early":       {scope: untilRewrite},
	"pending/uncommitted": {scope: untilRewrite},
}

// ExcuseFor returns the excuse under which the filter counts a finding, or "" if the finding fails the run.
func ExcuseFor(j *Judge, f checker.Finding) checker.Excuse {
	rule, named := findingRules[f.Judge+"/"+f.Name]
	if !named {
		rule = findingRules[f.Judge]
	}
	follows := func(at int64) bool { return at > 0 && (rule.backdated || f.At >= at) }
	switch {
	case rule.scope <= untilFork && j.fork != nil && follows(j.fork.at):
		return checker.ForkedRecord
	case rule.scope == untilRewrite && follows(j.rewrittenAt):
		return checker.Rewritten
	}
	return ""
}

// Standing returns the findings of a run that no rewrite and no fork explains. It counts the others as excused.
func Standing(j *Judge, found []checker.Finding, ops []checker.Op) []checker.Finding {
	forked := j.fork != nil && j.fork.at > 0
	if forked {
		if loss, destroyed := j.destroyedByFork(ops); destroyed {
			return slices.Insert(found, 0, loss)
		}
	}
	found = slices.DeleteFunc(found, func(f checker.Finding) bool {
		excuse := ExcuseFor(j, f)
		if excuse != "" {
			j.Ledger.Excused.Use(excuse, f.Judge+"/"+f.Name)
		}
		return excuse != ""
	})
	if forked && !checker.HasViolation(found) {
		j.Ledger.Counts.LossAllowed = j.Ledger.Counts.Lost
	}
	return found
}
