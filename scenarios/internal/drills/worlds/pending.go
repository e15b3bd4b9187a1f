package worlds

import (
	"lockstep/internal/prng"
	"lockstep/scenarios/internal/harness"
)

// drawPending gives one world in three delayed and transactional messages. In half of those,
// no wall clock may make one early. It draws from a copy of the source, as drawMode does.
func drawPending(rnd prng.Source, s *harness.Setup) {
	own := prng.New(prng.Hash(rnd.Uint64(), prng.HashString("pending")))
	if !own.Chance(1, 3) {
		return
	}
	s.UsePending(harness.Pick(own, 2, 4, 8))
	if own.Chance(1, 2) {
		s.DrawPolicy("timerCountDowntime", "false")
	}
}
