package commitlog

import (
	"testing"

	"lockstep/internal/ha"
	"lockstep/node/broker/internal/config"
	"lockstep/node/broker/internal/env"
	"lockstep/node/broker/internal/role"
	"lockstep/storage"
)

type noRepeats struct{}

func (noRepeats) Hint() storage.MarksHint { return storage.MarksHint{} }

func (noRepeats) Cut(ha.LogOffset) {}
func (noRepeats) Entered([]byte)   {}

// TestCheckpointBehindCut: a checkpoint that was on its way when the log was cut says
// nothing about the log after the cut: the store drops it, and so does this broker.
func TestCheckpointBehindCut(t *testing.T) {
	o, e, r := config.DefaultOptions(), new(env.Env), new(role.State)
	cl, store := new(Log), new(Store)
	e.Connect(&o)
	cl.Connect(&o, e, r, store, nil, nil, noRepeats{})
	store.Connect(&o, e, r, cl, nil, nil, nil)
	e.Open()
	cl.marks = commitLog{end: 200, issued: 200, written: 200, durable: 200}
	cl.queues.reset(nil, 200)
	cl.checkpoint = checkpoint{durable: 90, confirm: 90, op: 77, asked: checkpointed{200, 150}}
	cl.cut = cut{wanted: true, at: 100, step: cutLog, op: 78}
	cl.cutDone(&storage.Result{Op: storage.Op{ID: 78, Kind: storage.OpTruncate}})
	cl.checkpointDone(&storage.Result{Op: storage.Op{ID: 77, Kind: storage.OpCheckpoint}})
	if c := cl.checkpoint; c.confirm > 100 || c.durable > 100 {
		t.Errorf("the log was cut at 100, and the checkpoint is taken to say durable %d, confirm %d", c.durable, c.confirm)
	}
}
