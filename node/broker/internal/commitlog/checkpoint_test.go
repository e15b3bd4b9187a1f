package commitlog

import (
	"testing"

	"lockstep/internal/ha"
	"lockstep/node/broker/internal/config"
	"lockstep/node/broker/internal/env"
	"lockstep/node/broker/internal/role"
	"lockstep/storage"
)

const testSegment = 1000

// openLog returns a log that is durable up to end.
func openLog(end ha.LogOffset, epochs ha.Epochs, fileOutdated bool) *Log {
	o, e, r := config.DefaultOptions(), new(env.Env), new(role.State)
	o.MappedFileSizeCommitLog = testSegment
	cl, store := new(Log), new(Store)
	e.Connect(&o)
	cl.Connect(&o, e, r, store, nil, nil, noRepeats{})
	store.Connect(&o, e, r, cl, nil, nil, nil)
	e.Open()
	cl.Open(storage.Recovered{End: end, Epochs: epochs, EpochFileOutdated: fileOutdated})
	return cl
}

func (cl *Log) cutNow(at ha.LogOffset) {
	cl.cut = cut{wanted: true, at: at, step: cutLog, op: 1}
	cl.cutDone(&storage.Result{Op: storage.Op{ID: 1, Kind: storage.OpTruncate}})
}

func (cl *Log) saveEpochsNow() {
	cl.store.settleSaves()
	cl.store.saveDone(&storage.Result{Op: storage.Op{ID: cl.store.saves.slots[SaveEpochs].op}})
}

func TestFirstSyncOfASegmentRaisesTheFloor(t *testing.T) {
	cl := openLog(900, ha.Epochs{{Epoch: 1}}, false)
	sync := func(to ha.LogOffset, want bool) {
		t.Helper()
		raises := cl.raisesFloor(to)
		if raises != want {
			t.Errorf("a sync up to %d raises the floor: %v, want %v", to, raises, want)
		}
		cl.synced(to, &storage.Op{RaiseFloor: raises})
	}
	sync(1000, false)
	cl.checkpoint.persisted(1000, 0, testSegment)
	sync(1100, true)
	sync(2000, false)
	sync(3100, true)
	cl.cutNow(3000)
	sync(3100, true)
	cl.cutNow(3050)
	sync(3100, false)
}

func TestFloorWaitsForTheEpochFile(t *testing.T) {
	epochs := ha.Epochs{{Epoch: 1}, {Epoch: 2, Start: 500}}
	cutOpen := func(at ha.LogOffset) *Log {
		cl := openLog(900, epochs, false)
		cl.cutNow(at)
		return cl
	}
	for name, c := range map[string]struct {
		log           *Log
		before, after bool
	}{
		"a cut inside the last epoch": {cutOpen(600), true, true},
		"a cut of the last epoch":     {cutOpen(500), false, true},
		"a cut of all epochs":         {cutOpen(0), false, false},
		"an outdated file at a start": {openLog(900, epochs, true), false, true},
	} {
		before := c.log.raisesFloor(1100)
		c.log.saveEpochsNow()
		if after := c.log.raisesFloor(1100); before != c.before || after != c.after {
			t.Errorf("%s: a sync raises the floor %v before the save and %v after it, want %v and %v", name, before, after, c.before, c.after)
		}
	}
}
