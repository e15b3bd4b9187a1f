package promise

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"lockstep/checker"
	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/scenarios/internal/harness/faultmodel"
	"lockstep/scenarios/internal/harness/judge"
	"lockstep/scenarios/internal/harness/setup"
	"lockstep/sim"
	"lockstep/storage"
)

var _ = observe(func(w *Watch) sim.Observer {
	return &retention{w: w, filled: map[segmentEnd]int64{}, leads: map[string]bool{}, wrote: map[string][]ha.LogOffset{}, short: map[string]bool{}}
})

// retention demands that a broker deletes only segments that are truly older than fileReservedTime. Its
// wall clock is an excuse only for a segment that this process has not written itself, and never for a lone broker with room.
type retention struct {
	sim.Deaf
	w *Watch
	// filled is the true time at which a log of the group first reached the end of a segment.
	filled map[segmentEnd]int64
	// leads says which brokers serve as master now.
	leads map[string]bool
	// wrote lists the ends of the segments that each running broker has filled as master.
	wrote map[string][]ha.LogOffset
	// short says which brokers' disks have been full, or above diskMaxUsedSpaceRatio.
	short map[string]bool
}

type segmentEnd struct {
	group  string
	offset ha.LogOffset
}

// OnEvent notes when each segment is filled, and by whom.
func (x *retention) OnEvent(e event.Event) {
	switch e.Kind {
	case event.Serving, event.Demoted:
		x.leads[e.Node] = e.Kind == event.Serving
	case event.Truncated:
		x.wrote[e.Node] = slices.DeleteFunc(x.wrote[e.Node], func(end ha.LogOffset) bool { return end >= e.Off })
	case event.Rolled:
		end := segmentEnd{setup.GroupOf(e.Node), e.Off}
		x.filled[end] = cmp.Or(x.filled[end], e.At)
		if x.leads[e.Node] {
			x.wrote[e.Node] = append(x.wrote[e.Node], e.Off)
		}
	}
}

// OnLife forgets what a process knew.
func (x *retention) OnLife(l sim.LifeChange) {
	if l.Phase == sim.Down {
		x.leads[l.Node], x.wrote[l.Node] = false, nil
	}
}

// OnDisk checks a deletion as it takes effect.
func (x *retention) OnDisk(name string, r *storage.Result) {
	x.noteRoom(name, r)
	if r.Op.Kind != storage.OpExpire || r.Err != nil {
		return
	}
	o, log := x.w.setup.View().Broker(name), x.w.Log(name)
	x.w.truth.Expired(setup.GroupOf(name))
	age := time.Duration(x.w.world.Now() - x.filled[segmentEnd{setup.GroupOf(name), r.Op.Off}])
	first, err := checker.ParseRecord(log.raw(r.Op.Off))
	forced := err == nil && o.CleanFileForciblyEnable && judge.Faults(x.w.truth.Truth).Suffered(name, faultmodel.FillsDisk, 0)
	if forced {
		x.w.setup.LeavesOut("the check that a full disk keeps its messages", x.w.setup.View().CleansForcibly())
	}
	if x.w.skips(checker.SegmentAge, err != nil || forced) {
		return
	}
	now, storeTimes := x.w.nodes.WallMillis(name), []int64{first.StoreMillis}
	_, end := log.Range()
	for at := r.Op.Off; at < end; at += ha.LogOffset(x.w.setup.SegmentBytes) {
		if later, err := checker.ParseRecord(log.raw(at)); err == nil {
			storeTimes = append(storeTimes, later.StoreMillis)
		}
	}
	byClock := ageByClock(now, storeTimes)
	aloneWithRoom := x.w.setup.Brokers() == 1 && !x.short[name]
	if expiredEarly(o.FileReservedTime, age, byClock, aloneWithRoom || slices.Contains(x.wrote[name], r.Op.Off)) {
		x.w.fail("expired-early", "%s deletes its log below %d, which is %v old, and %v by its clock; fileReservedTime is %v",
			name, r.Op.Off, age, byClock, o.FileReservedTime)
	}
}

func (x *retention) noteRoom(name string, r *storage.Result) {
	measured := r.Op.Kind == storage.OpUsage && r.Err == nil
	if errors.Is(r.Err, storage.ErrDiskFull) || measured && 100*r.Usage.Ratio() >= float64(x.w.setup.View().Broker(name).DiskMaxUsedSpaceRatio) {
		x.short[name] = true
	}
}

// ageByClock dates a segment by the first records of the later ones. A broker passes over a store time in its future.
func ageByClock(nowMillis int64, storeTimes []int64) time.Duration {
	past := max(slices.IndexFunc(storeTimes, func(millis int64) bool { return millis <= nowMillis }), 0)
	return time.Duration(nowMillis-storeTimes[past]) * time.Millisecond
}

// expiredEarly allows for the drift of a monotonic clock, and for a step too small for the writer to correct.
func expiredEarly(reserved, age, byClock time.Duration, knowsAge bool) bool {
	least := reserved - reserved/20
	if byClock < reserved {
		return age < least
	}
	return knowsAge && age < least-time.Second/2
}
