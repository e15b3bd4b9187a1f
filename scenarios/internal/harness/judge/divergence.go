package judge

import (
	"bytes"

	"lockstep/checker"
	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/broker"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness/setup"
	"lockstep/storage/vfs"
)

// A classic slave that its master calls diverged exits, and the simulated operator wipes its disk. Other judges
// then count it as gone. So the disks must show the divergence at the moment at which the master declares it.

// divergenceJudge checks the refusals of classic masters.
type divergenceJudge struct {
	truth  *Truth
	checks *checker.Checks
	fail   func(judge, name, format string, args ...any)
	slaves map[masterSession]ha.BrokerID // who has greeted
}

type masterSession struct {
	master  string
	session node.SessionID
}

// JudgeDivergence fails a run in which a master refuses a slave whose log is a prefix of its own.
func (j *Judge) JudgeDivergence(fail func(judge, name, format string, args ...any)) {
	j.divergence = &divergenceJudge{j.truth, &j.Checks, fail, map[masterSession]ha.BrokerID{}}
}

func (d *divergenceJudge) delivered(to string, s node.SessionID, h *wire.Replica) {
	if h.Kind == wire.ReplicaHello && d.truth.Mode() == broker.ModeClassic {
		d.slaves[masterSession{to, s}] = h.Self.Broker
	}
}

func (d *divergenceJudge) sent(master string, s node.SessionID, h *wire.Replica) {
	if h.Kind != wire.ReplicaRefuse || !h.Diverged {
		return
	}
	group := setup.GroupOf(master)
	slave := d.slaves[masterSession{master, s}]
	from, end, isPrefix := d.truth.isPrefix(group, slave, d.truth.ID(master))
	if !d.checks.Skips(checker.Divergence, from >= end) && isPrefix {
		const text = "%s refuses %s (%s), but their disks have the same bytes from %d to that slave's end at %d"
		d.fail("convergence", "false-divergence", text, master, d.truth.Node(group, slave), h.Reason, from, end)
	}
}

// isPrefix compares the part of a slave's log that the master has not expired. It is false if there is no
// such part, or if damage may hide the slave's end.
func (t *Truth) isPrefix(group string, slave, master ha.BrokerID) (from, end ha.LogOffset, same bool) {
	if disk := t.seat(group, slave).disk; disk == nil || !disk.Sound() {
		return 0, 0, false
	}
	first := t.MinOffset(group, slave)
	from = max(first, t.MinOffset(group, master))
	end = t.Scan(group, slave, first, func(*checker.Record) {})
	segment := ha.LogOffset(t.setup.SegmentBytes)
	for off := from; off < end; {
		n := min(vfs.PageSize, end-off, segment-off%segment)
		theirs := t.Cached(group, master, off, int(n))
		if theirs == nil || !bytes.Equal(theirs, t.Cached(group, slave, off, int(n))) {
			return from, end, false
		}
		off += n
	}
	return from, end, from < end
}
