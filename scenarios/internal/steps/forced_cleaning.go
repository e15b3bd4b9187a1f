package steps

import (
	"lockstep/internal/event"
	"lockstep/scenarios/internal/harness"
)

// MadeRoom reports whether the drill's victim has deleted unexpired segments, as its cleanFileForciblyEnable tells
// it to. Its disk is then full for moments at most, so it need not give up its role or leave the set.
func MadeRoom(r *harness.Run) bool { return DeletedByForce(r) && CleansForcibly(r) }

// DeletedByForce reports whether the drill's victim has deleted a segment regardless of its age.
func DeletedByForce(r *harness.Run) bool {
	_, deleted := r.Judge.First(event.Expired, func(e event.Event) bool { return e.Node == r.VictimNode && e.Text == event.ExpiredByForce })
	return deleted
}

// CleansForcibly reports whether the drill's victim has cleanFileForciblyEnable.
func CleansForcibly(r *harness.Run) bool {
	return r.VictimNode != "" && r.Setup.View().Broker(r.VictimNode).CleanFileForciblyEnable
}
