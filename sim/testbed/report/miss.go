package report

// AllowMisses gives the verdict Miss to a run that has failed by misses alone. Only a sweep of fresh seeds
// calls it, and then holds the misses of all its runs to MissBudget.
func (r *Report) AllowMisses() {
	if r.Verdict == Fail && len(r.Misses) > 0 && len(r.Misses) == len(r.Findings) {
		r.Verdict = Miss
	}
}

// Fails reports whether the run alone fails its command.
func (r *Report) Fails() bool { return r.Verdict != Pass && r.Verdict != Miss }

// MissBudget is how many misses a bound may have in a sweep that has checked it so many times: 3 %, rounded up.
func MissBudget(checks int) int { return (3*checks + 99) / 100 }
