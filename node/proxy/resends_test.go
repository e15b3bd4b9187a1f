package proxy

import (
	"slices"
	"testing"
	"time"

	"lockstep/node/wire"
)

// A master refuses offset commits for two seconds while a new one arrives every 20 ms, and serves queries meanwhile.
func TestResendsAreBoundedAndStarveNobody(t *testing.T) {
	const step, commits, queries = 10 * time.Millisecond, 100, 1000
	r := newRig(t)
	tries, last := map[int64]int{}, int64(-1)
	answerAll := func(commitCode int32) {
		upstream := r.dialled["a1:1"]
		got := r.sent[upstream]
		delete(r.sent, upstream)
		for _, f := range got {
			code := int32(wire.CodeSuccess)
			if f.Head.Code == wire.ReqUpdateConsumerOffset {
				var h wire.UpdateOffsetRequest
				if err := f.Header(&h); err != nil {
					t.Fatal(err)
				}
				code = commitCode
				tries[h.CommitOffset]++
				if code == wire.CodeSuccess && h.CommitOffset != last+1 {
					t.Errorf("offset %d is committed after %d", h.CommitOffset, last)
				}
				if code == wire.CodeSuccess {
					last = h.CommitOffset
				}
			}
			r.give(upstream, wire.NewResponse(&f.Head, code, nil, nil))
		}
		r.wait(step)
	}
	answered := func(opaque int32) bool {
		return slices.ContainsFunc(r.sent[alice], func(f wire.Frame) bool { return f.Head.Opaque == opaque })
	}
	const patience = 14 // commits, which take longer than the longest pause
	for i := range int32(commits) {
		r.give(alice, wire.NewRequest(wire.ReqUpdateConsumerOffset, i, &wire.UpdateOffsetRequest{ConsumerGroup: "g", Topic: "t", CommitOffset: int64(i)}, nil),
			wire.NewRequest(wire.ReqQueryConsumerOffset, queries+i, nil, nil))
		answerAll(wire.CodeServiceNotAvailable)
		answerAll(wire.CodeServiceNotAvailable)
		if i >= patience && !answered(queries+i-patience) {
			t.Fatalf("query %d still waits", i-patience)
		}
	}
	if tries[0] > 14 {
		t.Errorf("the first commit was sent %d times in two seconds", tries[0])
	}
	for range 2 * patience {
		answerAll(wire.CodeSuccess)
	}
	if last != commits-1 {
		t.Errorf("the last offset to be committed is %d", last)
	}
}
