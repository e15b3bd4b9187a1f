package core

import (
	"testing"
	"time"

	"lockstep/node/wire"
)

// workOfAMessage is what a master spends on one message for 100 waiting pops, whose group has had firstTags before.
func workOfAMessage(t *testing.T, firstTags string) (work int64) {
	tags := func(text string) func(*wire.PopRequest) {
		return func(r *wire.PopRequest) { r.ExpType, r.Exp = wire.ExpressionTag, text }
	}
	h := newPendingBench(t, benchOptions())
	h.topic("T", 16)
	h.wantPop("", tags(firstTags))
	for range 100 {
		h.startPop(tags("a||b"), waitFor(time.Minute))
	}
	h.pass(time.Second)
	before := h.work
	h.sendAll("a")
	h.pass(time.Second)
	return h.work - before
}

func TestAFormerFilterDoesNotMakeEveryWaitingPopSearch(t *testing.T) {
	steady, changed := workOfAMessage(t, "a||b"), workOfAMessage(t, "a")
	if steady == 0 || changed > 3*steady {
		t.Errorf("a message costs %d after a change of the filter, and %d without one", changed, steady)
	}
}
