package consensus

import (
	"time"

	"lockstep/node"
)

// Raft measures time in ticks, and most ticks have no effect. A follower stands for election after ElectionTicks of
// silence at the earliest. A leader sends heartbeats every HeartbeatTicks, and checks its quorum every ElectionTicks.
// The controller is not woken for the idle ticks in between. It gives them to Raft just before the next thing happens.

// Begin starts Raft's time.
func (rf *Raft) Begin(now node.Time) {
	rf.NextTick = now.Add(rf.o.Tick)
	rf.campaignIfAlone()
}

// IdleTicks is how many of the next ticks raft will only count.
func (rf *Raft) IdleTicks() int {
	beat, election := rf.o.HeartbeatTicks, rf.o.ElectionTicks
	switch {
	case rf.lead != nil:
		return min(beat-rf.lead.ticks%beat, election-rf.lead.ticks%election) - 1
	case rf.Leader != 0:
		// A follower sleeps until after the leader's next heartbeat, but never up to an election. It cannot tell
		// sleep from a pause of its own process, which is no evidence that the leader was silent (P15).
		return max(min(beat+1, election-2-rf.silence), 0)
	}
	return 0
}

// tickIdle gives Raft the idle ticks that the controller has slept through. If more ticks than those are overdue,
// all but one are dropped: a controller that did not run has no evidence that others were silent.
func (rf *Raft) tickIdle(now node.Time) {
	for left := rf.IdleTicks(); left > 0 && now >= rf.NextTick; left-- {
		rf.tickOnce()
	}
	if now >= rf.NextTick.Add(rf.o.Tick) {
		rf.NextTick = now
	}
}

// Tick gives Raft the idle ticks that are due, and then at most one that may have an effect.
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
