package commitlog

import (
	"bytes"
	"testing"

	"lockstep/internal/ha"
	"lockstep/node/broker/internal/config"
	"lockstep/node/broker/internal/env"
	"lockstep/node/broker/internal/role"
	"lockstep/storage"
)

// A slave's tail keeps the verified records of a large frame without a copy, and nothing else of it.
func TestLargeFrameIsNotCopied(t *testing.T) {
	o, e, r := config.DefaultOptions(), new(env.Env), new(role.State)
	cl, store := new(Log), new(Store)
	e.Connect(&o)
	cl.Connect(&o, e, r, store, nil, nil, noRepeats{})
	store.Connect(&o, e, r, cl, nil, nil, nil)
	e.Open()
	cl.queues.reset(nil, 0)
	p, err := storage.PrepareRecord(nil, &storage.Draft{Topic: "T", Body: make([]byte, minChunkBytes), PropCRC: true})
	if err != nil {
		t.Fatal(err)
	}
	size := p.Size()
	frame := make([]byte, 3*size)
	for i := range 3 {
		p.Place(frame[i*size:][:size], int64(i), ha.LogOffset(i*size), 1)
	}
	frame[len(frame)-size/2] ^= 1
	sent := bytes.Clone(frame)
	if _, why := cl.Arrive(frame); why == "" {
		t.Fatal("the damaged third record was taken")
	}
	if run := cl.tail.run(0, int64(len(frame))); len(run) != 2*size || &run[0] != &frame[0] {
		t.Errorf("the tail has %d bytes, want the frame's first %d", len(run), 2*size)
	}
	cl.AppendBlank(100)
	if !bytes.Equal(frame, sent) {
		t.Error("a later append has changed the frame")
	}
	cl.checkTail()
}
