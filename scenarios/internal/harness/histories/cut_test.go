package histories

import (
	"testing"

	"lockstep/internal/event"
	"lockstep/node/wire"
	"lockstep/storage"
)

func TestRequestThatWaitsThroughACut(t *testing.T) {
	// The only copy lies in front of where the log ended when the request came.
	sendBack := func(cutBehindCopy bool) func(*history) {
		return func(h *history) {
			h.emit("a1", event.Serving, 1)
			cut := h.store("a1", record{topic: "%RETRY%billing"})
			if behind := h.store("a1", record{topic: "other"}); cutBehindCopy {
				cut = behind
			}
			answer := h.ask("a1", request(wire.ReqSendBack, wire.SendBackRequest{Group: "billing"}))
			h.diskDone("a1", storage.Op{Kind: storage.OpTruncate, Off: cut})
			answer(success())
		}
	}
	judgeAll(t, classic, []testCase{
		{"its record follows the cut", accepted, sendBack(false)},
		{"an older record does not count", "not-in-log", sendBack(true)},
	})
}
