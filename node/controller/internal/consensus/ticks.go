package consensus

import (
	"time"

	"lockstep/node"
)

// Raft counts ticks. Most of them only count: a follower stands for election after
// ElectionTicks of silence at the earliest, and a leader speaks at every HeartbeatTicks-th
// and asks itself whether it still has a quorum at every ElectionTicks-th. Nobody is
// woken for those in between; they are counted before whatever comes next.

// Begin starts Raft's time.
func (rf *Raft) Begin(now node.Time) {
	rf.NextTick = now.Add(rf.o.Tick)
	rf.announceStart()
}

// IdleTicks is how many of the next ticks raft will only count.
func (rf *Raft) IdleTicks() int {
	beat, election := rf.o.HeartbeatTicks, rf.o.ElectionTicks
	switch {
	case rf.lead != nil:
		return min(beat-rf.lead.ticks%beat, election-rf.lead.ticks%election) - 1
	case rf.Leader != 0:
		// Until after the leader's next heartbeat, and never up to an election: while it
		// slept this controller may as well have stood still, which is no evidence of
		// silence (P15).
		return max(min(beat+1, election-2-rf.silence), 0)
	}
	return 0
}

// tickIdle gives raft the idle ticks that were slept through: what comes next has to find
// them counted. Those beyond are gone but for the last: a controller that did not run has
// no evidence of silence.
func (rf *Raft) tickIdle(now node.Time) {
	for left := rf.IdleTicks(); left > 0 && now >= rf.NextTick; left-- {
		rf.tickOnce()
	}
	if now >= rf.NextTick.Add(rf.o.Tick) {
		rf.NextTick = now
	}
}

// Tick gives raft what is due, a tick that may have an effect among it.
func (rf *Raft) Tick(now node.Time) {
	rf.tickIdle(now)
	if now >= rf.NextTick {
		rf.tickOnce()
	}
}

func (rf *Raft) tickOnce() {
	rf.NextTick = rf.NextTick.Add(rf.o.Tick)
	rf.silence++
	if rf.rn != nil {
		rf.rn.Tick()
		rf.guard.Tick()
	}
	if rf.lead != nil {
		rf.lead.ticks++
	}
}

// RaftDeadline is the next tick or expiry that can have an effect.
func (rf *Raft) RaftDeadline() node.Time {
	d := rf.NextTick.Add(time.Duration(rf.IdleTicks()) * rf.o.Tick)
	if len(rf.pending) > 0 {
		d = min(d, rf.pending[0].deadline)
	}
	if len(rf.reads) > 0 {
		d = min(d, rf.reads[0].at.Add(rf.o.RequestTimeout))
	}
	return d
}
