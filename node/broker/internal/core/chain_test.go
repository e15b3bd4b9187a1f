package core

import (
	"strings"
	"testing"

	"lockstep/node/internal/chain"
	"lockstep/node/wire"
)

// sendChained sends one message of a FIFO call, as a proxy does.
func (h *bench) sendChained(id chain.ID, position int, body string) *wire.Frame {
	f := h.request(wire.ReqSendMessage, sendHeader("T", 0, ""), []byte(body))
	f.SetRelayed(wire.Relayed{Try: id.Try(position)})
	h.put(1, f)
	h.run()
	return h.answer(1, f.Head.Opaque)
}

func TestAChainGoesOnInOrderAfterARefusalThatPasses(t *testing.T) {
	h := newBench(t, benchOptions())
	h.topic("T", 1)
	h.follow()
	h.want(h.sendChained(1, 0, "a"), wire.CodeServiceNotAvailable, "")
	h.lead()
	overtaker := h.sendChained(1, 1, "b")
	h.want(overtaker, wire.CodeServiceNotAvailable, "FIFO call")
	if strings.HasPrefix(overtaker.Head.Remark, "[") {
		t.Errorf("%q is flow control, which no proxy sends again", overtaker.Head.Remark)
	}
	h.ok(h.sendChained(1, 0, "a"))
	h.want(h.sendChained(1, 2, "c"), wire.CodeServiceNotAvailable, "FIFO call")
	h.ok(h.sendChained(1, 1, "b"))
	h.ok(h.sendChained(1, 2, "c"))
	h.wantQueue("T", "a", "b", "c")
}

func TestAnIllegalMessageEndsItsChain(t *testing.T) {
	h := newBench(t, benchOptions())
	h.topic("T", 1)
	h.ok(h.sendChained(1, 0, "a"))
	h.want(h.sendChained(1, 1, ""), wire.CodeMessageIllegal, "")
	h.want(h.sendChained(1, 2, "c"), wire.CodeServiceNotAvailable, "FIFO call")
	h.wantQueue("T", "a")
}

func TestARefusalSparesTheEarlierMessagesOfItsChain(t *testing.T) {
	o := benchOptions()
	o.MaxSendQueueBytes = 64 << 10
	h := newBench(t, o)
	h.topic("T", 1)
	h.stuck = true
	h.send("T", 0, "", "stuck")
	h.pass(2 * o.WaitTimeMillsInSendQueue)
	h.sendChained(1, 0, "a") // waits in the send queue
	h.want(h.sendChained(1, 1, strings.Repeat("b", 64<<10)), wire.CodeServiceNotAvailable, "maxSendQueueBytes")
	h.sendChained(1, 2, "c")
	h.unstick()
	h.wantQueue("T", "stuck", "a")
}
