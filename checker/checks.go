package checker

// Check names something that a judge verifies, and may have to skip.
type Check string

// CheckCount says how often a check was due.
type CheckCount struct {
	Made    int `json:"made"`
	Skipped int `json:"skipped"`
}

// SkippedShare lies between 0 and 1.
func (n CheckCount) SkippedShare() float64 {
	return float64(n.Skipped) / float64(max(n.Made+n.Skipped, 1))
}

// Checks counts the checks of one run or of many. The zero value is ready for use.
type Checks map[Check]CheckCount

// Skips counts one check as skipped or as made, and returns skip. It wraps the condition under which a judge looks away.
func (c *Checks) Skips(check Check, skip bool) bool {
	if skip {
		c.add(check, CheckCount{Skipped: 1})
	} else {
		c.add(check, CheckCount{Made: 1})
	}
	return skip
}

// Made counts one check as made.
func (c *Checks) Made(check Check) { c.add(check, CheckCount{Made: 1}) }

// Add adds the counts of another judge or run.
func (c *Checks) Add(other Checks) {
	for _, check := range sortedKeys(other) {
		c.add(check, other[check])
	}
}

func (c *Checks) add(check Check, n CheckCount) {
	if *c == nil {
		*c = Checks{}
	}
	sum := (*c)[check]
	(*c)[check] = CheckCount{Made: sum.Made + n.Made, Skipped: sum.Skipped + n.Skipped}
}
