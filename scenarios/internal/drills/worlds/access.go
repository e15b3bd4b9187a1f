package worlds

import (
	"lockstep/internal/prng"
	"lockstep/scenarios/internal/harness"
)

// drawAccess gives one world in four proxies, and lets stopped masters forward in one of
// eight. It draws from a copy of the source, as drawMode does.
func drawAccess(rnd prng.Source, s *harness.Setup) {
	own := prng.New(prng.Hash(rnd.Uint64(), prng.HashString("access")))
	if own.Chance(1, 4) {
		s.Proxies = harness.Pick(own, 1, 2)
	}
	if own.Chance(1, 8) {
		s.DrawPolicy("forwardAfterStopMillis", "2000")
	}
}
