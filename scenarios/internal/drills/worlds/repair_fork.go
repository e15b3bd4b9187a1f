package worlds

import (
	"bytes"
	"errors"
	"slices"
	"time"

	"lockstep/internal/event"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/harness/judge"
)

// forkRecord gives a slave another valid record. It must stop and keep its log (R4). If it becomes
// master first, its followers must.
func (c *chain) forkRecord(s step) {
	r := c.run
	x, ok := c.calm(s)
	nodes := c.resolve(s.target)
	if !ok || len(nodes) == 0 || nodes[0] == x.node || validTwin(x) == nil {
		return
	}
	j, twin := harness.State[repairJudge](r), stored{nodes[0], x.at, validTwin(x)}
	j.forked, j.forkedAt = twin.node, x.at
	overwrite(r, twin)
	r.Judge.Forged = twin.bytes
	judge.NoteRewrite(r.Judge, judge.Forgery)
	r.Lost(twin.node, "another valid record is written on")
	if !await(r, "fork-unnoticed", func() string {
		if len(j.stopped) == 0 || r.BrokerAt(j.stopped[0]) != nil {
			return twin.node + " goes on with a log that differs from the others'"
		}
		return ""
	}) {
		return
	}
	r.Mark(forkedMark)
	kept := twin
	if j.stopped[0] != twin.node {
		kept = stored{j.stopped[0], x.at, x.bytes}
		r.Operator("puts the record back on " + twin.node)
		putBack(r, stored{twin.node, x.at, x.bytes})
		r.World.Run(r.World.Now() + int64(10*time.Second)) // others may have met it already
	}
	if !bytes.Equal(platter(r, kept.node, kept.at, len(kept.bytes)), kept.bytes) {
		r.Fail("repair", "fork-overwritten", "%s has changed its record at %d", kept.node, kept.at)
	}
	for _, node := range j.stopped {
		r.Operator("replaces the disk of " + node)
		r.Reinstall(node, 300*time.Millisecond)
	}
}

// overwrite puts a record on its node's disk, behind the broker's back.
func overwrite(r *harness.Run, x stored) {
	file, offset := place(r, x.at)
	for i, old := range bytes.Clone(platter(r, x.node, x.at, len(x.bytes))) {
		if mask := old ^ x.bytes[i]; mask != 0 && r.Disk(x.node).Rot(file, offset+int64(i), mask) != nil {
			r.Fail("plan", "stale", "no record at %d on %s", x.at, x.node)
		}
	}
}

// putBack is overwrite by an operator, after which no page cache has the other record.
func putBack(r *harness.Run, x stored) {
	overwrite(r, x)
	name, _ := place(r, x.at)
	file, err := r.Disk(x.node).Open(name)
	if err == nil {
		err = errors.Join(file.DropCache(0, r.Setup.SegmentBytes), file.Close())
	}
	if err != nil {
		r.Fail("plan", "stale", "put the record at %d back on %s: %v", x.at, x.node, err)
	}
}

// checkFork demands that a fork is reported only where there is one.
func (j *repairJudge) checkFork(r *harness.Run, e event.Event) {
	_, followsIt := r.Judge.First(event.Serving, func(x event.Event) bool { return x.Node == j.forked && x.Epoch == e.Epoch })
	switch {
	case e.Node != j.forked && !followsIt:
		r.Fail("repair", "false-fork", "%s reports a fork at %d: %s", e.Node, e.Off, e.Text)
	case e.Off != j.forkedAt:
		r.Fail("repair", "fork-misplaced", "%s reports a fork at %d, and the logs differ at %d", e.Node, e.Off, j.forkedAt)
	case !slices.Contains(j.stopped, e.Node):
		j.stopped = append(j.stopped, e.Node)
	}
}
