package authority

import "math"

// wirePriority keeps the order of election priorities but skips 0, which controllers read as
// "not given" and rank last.
func wirePriority(configured int32) int32 {
	if configured <= 0 && configured > math.MinInt32 {
		return configured - 1
	}
	return configured
}
