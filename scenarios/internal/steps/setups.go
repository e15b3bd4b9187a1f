package steps

import (
	"time"

	"lockstep/internal/ha"
	"lockstep/internal/prng"
	"lockstep/node/broker"
	"lockstep/scenarios/internal/harness"
)

// Controllers3 is what drills need that take a controller away and watch the others.
func Controllers3(s *harness.Setup) string {
	if s.Controllers < 3 {
		return "three controllers or more: with fewer none goes on without another"
	}
	return ""
}

// Replicas2 is what drills need in which one broker goes on without another.
func Replicas2(s *harness.Setup) string {
	if s.Replicas < 2 {
		return "two replicas or more: nobody takes over from one, or misses it"
	}
	return ""
}

// QuickFailover pins a group that replaces a lost master quickly.
func QuickFailover(rnd *prng.Source, s *harness.Setup) {
	Trio(rnd, s, 3)
	s.HeartbeatTimeout, s.ScanInterval = 3*time.Second, time.Second
}

// SlowCatchUp pins a group whose log takes seconds to fetch over a narrow link.
func SlowCatchUp(rnd *prng.Source, s *harness.Setup, replicas int) {
	Trio(rnd, s, replicas)
	s.Rate, s.BodyBytes, s.SegmentBytes = 50, 256, 1<<20
	s.NotCatchup, s.HeartbeatTimeout = 15*time.Second, 10*time.Second
	s.Flush, s.Class = broker.SyncFlush, ha.ClassDurable
}

// Trio pins one group of three (or two) under all-in-sync with a floor of two, the
// configuration that the protocol's rules are about.
func Trio(rnd *prng.Source, s *harness.Setup, replicas ...int) {
	s.Groups, s.Controllers, s.All, s.Min, s.Throttle = 1, 3, true, 2, 0
	s.Replicas = harness.Pick(rnd, replicas...)
}
