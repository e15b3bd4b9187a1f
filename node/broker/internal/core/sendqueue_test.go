package core

import (
	"slices"
	"testing"
	"time"

	"lockstep/node/broker/internal/sendqueue"
	"lockstep/node/wire"
)

func TestSendQueue(t *testing.T) {
	for _, c := range []struct {
		name    string
		limit   int64
		stall   time.Duration
		stored  []string
		refusal string
	}{
		{"served in order", 1 << 20, time.Second, []string{"a", "b", "c"}, ""},
		{"bounded by time", 1 << 20, 2 * time.Second, []string{"a"}, "sendQueueTimeoutMillis"},
		{"bounded by bytes", 2 * sendqueue.QueuedSendOverhead, time.Second, []string{"a", "b"}, "maxSendQueueBytes"},
	} {
		t.Run(c.name, func(t *testing.T) {
			o := benchOptions()
			o.MaxSendQueueBytes = c.limit
			h := newBench(t, o)
			h.topic("T", 1)
			h.stuck = true
			var opaques []int32
			for _, body := range []string{"a", "b", "c"} {
				f := h.request(wire.ReqSendMessage, sendHeader("T", 0, ""), []byte(body))
				opaques = append(opaques, f.Head.Opaque)
				h.put(1, f)
				h.run()
				h.pass(250 * time.Millisecond)
			}
			h.pass(c.stall)
			h.unstick()
			for i, opaque := range opaques {
				if i < len(c.stored) {
					h.ok(h.answer(1, opaque))
				} else {
					h.want(h.answer(1, opaque), wire.CodeServiceNotAvailable, c.refusal)
				}
			}
			if got := bodies(t, h.ok(h.pull("T", 0, 0, "*"))); !slices.Equal(got, c.stored) || h.b.sends.Bytes() != 0 {
				t.Errorf("stored %v, want %v; %d bytes still queued", got, c.stored, h.b.sends.Bytes())
			}
		})
	}
}
