package worlds

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"lockstep/checker"
	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness"
	"lockstep/sim"
	"lockstep/storage"
)

const (
	raiseStage = "raise-retention"
	// raisedBy is the factor by which an operator raises fileReservedTime for a while.
	raisedBy = 3
)

// stepsClocks reports a world in which wall clocks may be stepped. Beside retention, that is one whose clocks
// differ anyway: elsewhere the ledger demands true ages even of a broker that restarts alone.
func stepsClocks(s *harness.Setup) bool { return !s.MayExpire() || s.WallOffset() > 0 }

// raise is an operator's change of fileReservedTime, with its judge: once it is acknowledged, no replica
// with room deletes by the earlier value, however far behind it is.
type raise struct {
	sim.Deaf
	r *harness.Run
	// since is when the raise was acknowledged, or 0. ended says that the operator has asked to undo it.
	since  int64
	ended  bool
	filled map[ha.LogOffset]int64
	// short lists the brokers whose disk has needed room.
	short map[string]bool
}

func stageRaise(r *harness.Run) {
	if !slices.ContainsFunc(r.Plan.Faults, func(f *sim.Fault) bool { return f.Text == harness.StagePrefix+raiseStage }) {
		return
	}
	x := &raise{r: r, filled: map[ha.LogOffset]int64{}, short: map[string]bool{}}
	r.World.Observe(x)
	if r.Post == nil {
		r.Post = r.AddPostman()
	}
	r.Stage(raiseStage, func(f *sim.Fault) {
		x.set((raisedBy * r.Setup.Reserved).String(), func() { x.since = r.World.Now() })
		r.After(time.Duration(f.For), func() {
			x.ended = true
			x.set("default", func() {})
		})
	})
}

// withRaise adds a raise to every other plan in which segments expire.
func withRaise(c *harness.Cast, plan []*sim.Fault) []*sim.Fault {
	reserved := c.Setup.Reserved
	if !c.Setup.ExpiresSoon() || c.Setup.Groups > 1 || c.Rnd.Chance(1, 2) {
		return plan
	}
	return append(plan, harness.Stage(raiseStage, c.Between(time.Second, 2*reserved), c.Drawn(reserved, raisedBy*reserved), 0))
}

func (x *raise) set(value string, acknowledged func()) {
	master := x.r.One("@master/a")
	if master == "" || x.r.Healed > 0 {
		return
	}
	request := wire.NewRequest(wire.ReqUpdateBrokerConfig, 0, nil, []byte("fileReservedTime="+value))
	x.r.Post.Post(harness.Addr(master, harness.BrokerPort), request, func(f *wire.Frame) {
		if f != nil && f.Head.Code == wire.CodeSuccess {
			x.r.Mark("retention changed")
			acknowledged()
		}
	})
}

// OnEvent notes when each segment was first filled.
func (x *raise) OnEvent(e event.Event) {
	if e.Kind == event.Rolled {
		x.filled[e.Off] = cmp.Or(x.filled[e.Off], e.At)
	}
}

// OnDisk judges a deletion. An open world may lose the acknowledged change.
func (x *raise) OnDisk(name string, res *storage.Result) {
	if errors.Is(res.Err, storage.ErrDiskFull) || 4*res.Usage.Free < res.Usage.Total {
		x.short[name] = true
	}
	s := &x.r.Setup
	if res.Op.Kind != storage.OpExpire || res.Err != nil || x.since == 0 || x.ended {
		return
	}
	if x.r.Judge.Checks.Skips(checker.RaisedRetention, !s.Strict || s.Groups != 1 || x.short[name] || stepsClocks(s)) {
		return
	}
	if x.protects(res.Op.Off, s.Reserved, x.r.World.Now()) {
		x.r.Fail("promise", "expired-early", "%s deletes its log below %d by a fileReservedTime that was raised at %s", name, res.Op.Off, harness.Instant(x.since))
	}
}

// protects reports a segment that had not expired before the raise, and has not since. A second allows for drift.
func (x *raise) protects(end ha.LogOffset, reserved time.Duration, now int64) bool {
	ageAt := func(at int64) time.Duration { return time.Duration(at-x.filled[end]) + time.Second }
	return ageAt(x.since) < reserved && ageAt(now) < raisedBy*reserved
}
