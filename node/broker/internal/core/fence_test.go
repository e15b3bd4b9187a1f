package core

import (
	"testing"

	"lockstep/node/wire"
)

// movedCppMember has begun at the end of five messages after a failed offset query, and was moved back to its group's offset 1.
func movedCppMember(t *testing.T) *stockMember {
	t.Helper()
	h := newPendingBench(t, benchOptions())
	m := h.join(2, "*")
	h.sendTagged("a1 a2 a3 a4 a5")
	m.commit(1)
	m.client = wire.CPP
	m.wantMove(m.pull(5, -1), 1)
	h.sendTagged("a6 a7 a8")
	h.ok(m.pull(1, -1))
	return m
}

func TestCommitFromBeforeAMoveDoesNotCount(t *testing.T) {
	m := movedCppMember(t)
	m.commit(6) // It has regained the queue at 5, and has finished its first batch.
	m.wantQuery(1)
	m.h.ok(m.pull(7, 6))
	m.wantQuery(1)
	m.commit(3) // The replay is committed as it goes.
	m.wantQuery(3)
	m.commit(7)
	m.wantQuery(7)
	m.commit(6) // The fence has ended.
	m.wantQuery(6)
}

func TestFenceHoldsUpNoOtherClient(t *testing.T) {
	m := movedCppMember(t)
	m.client = wire.Go
	m.commit(6)
	m.wantQuery(6)
}

func TestIdleConsumerCommitsWithinAFence(t *testing.T) {
	h := newPendingBench(t, benchOptions())
	m := h.join(2, "*")
	h.sendTagged("a1 a2")
	m.commit(1)
	m.client = wire.CPP
	m.wantMove(m.pull(2, -1), 1)
	h.ok(m.pull(1, -1))
	m.commit(2)
	m.wantQuery(1)
	h.want(m.pull(2, 2), wire.CodePullNotFound, "")
	m.commit(2)
	m.wantQuery(2)
}

func TestProgressBeyondItsPullIsFencedAtTheNextMaster(t *testing.T) {
	h := newPendingBench(t, benchOptions())
	m := h.join(2, "*")
	h.sendTagged("a1 a2 a3 a4")
	m.commit(1)
	m.client = wire.LaterCPP
	h.ok(m.pull(2, 3))
	m.commit(3)
	m.wantQuery(1)
}

func TestOldFenceFarAheadHoldsUpNothingBeforeIt(t *testing.T) {
	m := movedCppMember(t)
	m.h.ok(m.pull(1, 2))
	m.commit(4)
	m.wantQuery(4)
}

func TestSlaveHoldsNoCommitFromBeforeItsMove(t *testing.T) {
	h := newClassicBench(t)
	h.restartClassic(true, false)
	h.b.o.SlaveReadEnable = true
	m := h.join(2, "*")
	m.client = wire.CPP
	m.wantMove(m.pull(8, -1), 4)
	m.commit(9)
	h.wantStored(4)
}
