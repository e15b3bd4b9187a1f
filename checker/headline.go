package checker

import (
	"cmp"
	"slices"
)

// These judges, and these findings of others, say that something came late or never. Assertions count among
// them: they are checked at the end of a run, and a judge of safety says more about the same loss.
var (
	judgesOfProgress = []string{"liveness", "overload", "workload", "assertion"}
	namesOfProgress  = []string{"pull-not-woken", "pull-stranded", "step-over-budget", "never-delivered", "undecided"}
)

// datedBack are the queue findings that have the time of a send or read which was right then.
var datedBack = []string{"lost", "read-lost", "passed-over"}

// Headline returns the index of the finding by which a run is reported and shrunk, or -1 if all are vacuous or stale.
// Safety comes before liveness and speed, and then the earliest. A finding that does not tell when the
// breach happened follows those that do. A miss comes after every violation.
func Headline(findings []Finding) int {
	best := -1
	for i, f := range findings {
		if f.Name == "vacuous" || f.Name == "stale" {
			continue
		}
		if best < 0 || cmp.Or(rank(f)-rank(findings[best]), cmp.Compare(f.At, findings[best].At)) < 0 {
			best = i
		}
	}
	return best
}

func rank(f Finding) int {
	const datedRank, untimedRank, progressRank, missRank = 1, 2, 3, 6
	if f.Miss {
		return missRank
	}
	rank := 0
	switch {
	case f.Judge == "world": // it has ended the run, and the judges may take what is unfinished for more breaches
	case f.At == 0 || f.Judge == "assertion":
		rank = untimedRank
	case f.Judge == "queue" && slices.Contains(datedBack, f.Name):
		rank = datedRank
	}
	if slices.Contains(judgesOfProgress, f.Judge) || slices.Contains(namesOfProgress, f.Name) {
		rank += progressRank
	}
	return rank
}

// HasViolation reports whether some finding is not a miss. A run goes on as usual while it has only misses.
func HasViolation(findings []Finding) bool {
	return slices.ContainsFunc(findings, func(f Finding) bool { return !f.Miss })
}
