package core

import (
	"testing"

	"lockstep/node/wire"
)

func TestMembersBehindAFormerMasterRepeatNothing(t *testing.T) {
	for _, c := range []struct{ old, wide string }{{"a", "a||b"}, {"TAGS = 'a'", "TAGS <> 'c'"}} {
		h := newPendingBench(t, benchOptions())
		old, wide := h.join(2, c.old), h.join(3, c.wide)
		h.sendTagged("a1 b2 a3")
		old.gain("a1 a3")
		h.failOver()
		old.via, wide.via = 4, 5
		h.sendTagged("a4 b5")
		old.read("a4")
		wide.gain("b2 b5")
		h.sendTagged("b6")
		h.ok(wide.pull(5, 5))
		wide.commit(6)
		wide.wantQuery(6)
		wide.via, wide.offset = 0, 6
		wide.read("")
		old.gain("")
	}
}

func TestOvertakenCommitOfAFormerMasterSkipsNothing(t *testing.T) {
	h := newPendingBench(t, benchOptions())
	m := h.join(2, "a")
	h.join(3, "a||b")
	h.sendTagged("a1 b2 a3")
	m.gain("a1 a3")
	m.subscribe("a||b")
	m.via = 4
	s, held := m.request(wire.ReqUpdateConsumerOffset, &wire.UpdateOffsetRequest{ConsumerGroup: "G", Topic: "T", CommitOffset: 3})
	m.via = 0
	m.wantMove(m.pull(3, 3), 0)
	h.ok(m.pull(0, 0))
	h.put(s, held)
	h.run()
	m.wantQuery(0)
}

func TestMasterIgnoresAMemberThatItKnowsBetter(t *testing.T) {
	for name, c := range map[string]struct {
		change func(m *stockMember, named *wire.Member)
		want   int64
	}{
		"as it is":          {func(*stockMember, *wire.Member) {}, 3},
		"a later heartbeat": {func(m *stockMember, _ *wire.Member) { m.subscribe("a||b") }, 0},
		"an unknown filter": {func(_ *stockMember, named *wire.Member) { named.Filter++ }, 0},
	} {
		t.Run(name, func(t *testing.T) {
			h := newPendingBench(t, benchOptions())
			m := h.join(2, "a")
			h.join(3, "a||b")
			h.sendTagged("a1 b2 a3")
			m.gain("a1 a3")
			m.via = 4
			s, query := m.request(wire.ReqQueryConsumerOffset, &wire.QueryOffsetRequest{ConsumerGroup: "G", Topic: "T"})
			named := query.Member()
			c.change(m, named)
			query.SetRelayed(wire.Relayed{Member: *named})
			h.put(s, query)
			h.run()
			var answer wire.OffsetResponse
			if err := h.ok(h.answer(s, query.Head.Opaque)).Header(&answer); err != nil || answer.Offset != c.want {
				t.Errorf("the offset is %d (%v), want %d", answer.Offset, err, c.want)
			}
		})
	}
}

func TestForwarderReplacesAMemberThatTheClientNames(t *testing.T) {
	h := newPendingBench(t, benchOptions())
	f := h.request(wire.ReqPull, &wire.PullRequest{ConsumerGroup: "G", Topic: "T"}, nil)
	f.SetRelayed(wire.Relayed{Member: wire.Member{Client: 1}})
	if named := h.b.members.NameMember(3, &f).Member(); named != nil {
		t.Errorf("a connection without a heartbeat is named as %+v", named)
	}
}

func TestForwardedBroadcasterIsNoReaderOfItsGroup(t *testing.T) {
	h := newPendingBench(t, benchOptions())
	old := h.join(2, "a")
	h.join(3, "a||b")
	h.sendTagged("a1 b2 a3")
	old.gain("a1 a3")
	m := h.join(4, "a||b", broadcasts)
	h.ok(old.beat()) // The group's last heartbeat is clustering.
	m.via = 5
	m.read("a1 b2 a3")
	h.join(6, "a||b").wantQuery(0)
}
