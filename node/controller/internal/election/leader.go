package election

import (
	"lockstep/node"
	"lockstep/node/controller/internal/group"
	"lockstep/node/controller/internal/liveness"
)

// Heard lists the brokers that this controller hears.
func (el *Elections) Heard(now node.Time) []byte { return el.brokers.Heard(now) }

// BetterLeader reports whether a follower that hears those brokers should lead. It surely should
// if it hears all that this leader does, and more. Otherwise it is worth a try if it hears another
// member of a group that is stuck, and all that the other groups have here.
func (el *Elections) BetterLeader(now node.Time, heard []byte) (better, sure bool) {
	own, theirs := el.brokers.Heard(now), liveness.Heard(heard)
	if len(own) != len(theirs) {
		return false, false
	}
	bit, gains, loses, helps, harms, anyStuck := 0, false, false, false, false, false
	for i := range el.state.Groups {
		rec := &el.state.Groups[i]
		// A new leader may begin the wait for witnesses again (P25).
		since := el.lead.watch(rec.Key).witnesses.latest
		stuck := el.stuck(rec) && (since == 0 || now > since.Add(el.o.RestartedElectionWait))
		anyStuck = anyStuck || stuck
		for range rec.Members {
			gain, loss := theirs.Has(bit) && !own.Has(bit), own.Has(bit) && !theirs.Has(bit)
			gains, loses, helps, harms = gains || gain, loses || loss, helps || gain && stuck, harms || loss && !stuck
			bit++
		}
	}
	stranger := theirs.Has(bit) && !own.Has(bit) // it may be a member that has restarted, and cannot register here
	sure = gains && !loses
	mayGain := stranger && !loses
	strangerMayHelp := stranger && anyStuck
	mayUnblock := (helps || strangerMayHelp) && !harms
	return sure || mayGain || mayUnblock, sure
}

// stuck reports whether a group has no master, or its master lacks the slaves to write.
func (el *Elections) stuck(rec *group.Record) bool {
	return !el.hasLiveMaster(rec) || el.lead.watch(rec.Key).reach.short != 0 || int32(len(rec.Set)) < rec.MinInSync
}
