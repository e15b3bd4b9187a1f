package broker

import (
	"slices"
	"testing"
	"time"

	"lockstep/node/broker/internal/commitlog"
	"lockstep/node/wire"
)

// TestRetryRests: a message in a retry topic comes back when it has rested, not
// before, whether a consumer waits for it or asks for it, from memory and from
// disk; until then the queue ends before it.
func TestRetryRests(t *testing.T) {
	const topic = "%RETRY%cg"
	h := newBench(t, benchOptions())
	h.ok(h.heartbeat(1, "c1", "cg", sub(topic, "*", 1)))
	read := func(when string, want ...string) {
		t.Helper()
		f := h.pull(topic, 0, 0, "*")
		if got := bodies(t, h.ok(f)); !slices.Equal(got, want) || f.PullOK.MaxOffset != int64(len(want)) {
			t.Errorf("%s: %q of %d, want %q", when, got, f.PullOK.MaxOffset, want)
		}
	}

	waits := h.hold(1, suspended(topic, 0, 0))
	h.ok(h.send(topic, 0, "", "first"))
	h.pass(time.Second)
	h.ok(h.send(topic, 0, "", "second"))
	h.pass(commitlog.RetryRest - time.Second - time.Millisecond)
	if f := h.answer(1, waits); f != nil {
		t.Fatalf("woken before the rest was over: %+v", f.Head)
	}
	h.want(h.pull(topic, 0, 0, "*"), wire.CodePullNotFound, "")
	h.pass(time.Millisecond)
	if got := bodies(t, h.ok(h.answer(1, waits))); !slices.Equal(got, []string{"first"}) {
		t.Errorf("after the rest of the first: %q", got)
	}
	read("after the rest of the first", "first")
	h.pass(time.Second)
	read("after the rest of both", "first", "second")

	h.ok(h.send(topic, 0, "", "third"))
	h.cool()
	read("from disk, while the third rests", "first", "second")
	h.pass(commitlog.RetryRest)
	read("from disk", "first", "second", "third")
}

// TestRetryOutlivesRoles: a consumer that is ahead of what a new master shows waits
// with its offset, and a life that begins shows what was confirmed before it.
func TestRetryOutlivesRoles(t *testing.T) {
	const topic = "%RETRY%cg"
	h := newBench(t, benchOptions())
	h.ok(h.heartbeat(1, "c1", "cg", sub(topic, "*", 1)))
	h.ok(h.send(topic, 0, "", "first"))
	h.follow()
	h.lead()
	ahead := h.pull(topic, 0, 1, "*")
	h.want(ahead, wire.CodePullNotFound, "")
	if ahead.PullOK.NextBeginOffset != 1 {
		t.Errorf("a consumer that had read the first goes on at %d", ahead.PullOK.NextBeginOffset)
	}
	h.pass(commitlog.RetryRest)
	if got := bodies(t, h.ok(h.pull(topic, 0, 0, "*"))); len(got) != 1 {
		t.Errorf("after the roles changed: %q", got)
	}
	h.restart(true, benchOptions())
	h.lead()
	h.ok(h.heartbeat(1, "c1", "cg", sub(topic, "*", 1)))
	if got := bodies(t, h.ok(h.pull(topic, 0, 0, "*"))); len(got) != 1 {
		t.Errorf("after a restart: %q", got)
	}
}
