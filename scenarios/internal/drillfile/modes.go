package drillfile

import (
	"slices"

	"lockstep/internal/event"
	"lockstep/node/broker"
)

var (
	controllerMode = []broker.Mode{broker.ModeController}
	classicMode    = []broker.Mode{broker.ModeClassic}
	withSlaves     = []broker.Mode{broker.ModeController, broker.ModeClassic}
	withElections  = []broker.Mode{broker.ModeController, broker.ModeDLedger}
)

// modeEvents lists the events that only some modes emit, and the nearest event of the other modes.
var modeEvents = []struct {
	kinds   []event.Kind
	modes   []broker.Mode
	instead event.Kind
}{
	{[]event.Kind{event.Elected, event.ElectedEarly, event.LeaderChanged, event.LeadershipOffered}, controllerMode, event.Serving},
	{[]event.Kind{event.ElectionFailed, event.WritesWait, event.LeaseExpired, event.RecordOutdated}, controllerMode, event.NotWritable},
	{[]event.Kind{event.LeaseGranted, event.LeaseInstalled}, controllerMode, event.Writable},
	{[]event.Kind{event.BrokerRegistered, event.RoleNotified}, controllerMode, event.RoleApplied},
	{[]event.Kind{event.BrokerSilent, event.SetAltered, event.AlterProposed, event.AlterRefused}, controllerMode, event.SlaveLeft},
	{[]event.Kind{event.MembersChanged, event.SnapshotTaken, event.SnapshotInstalled, event.LevelRaised}, controllerMode, event.None},
	{[]event.Kind{event.AcksLowered}, classicMode, event.SlaveLeft},
	{[]event.Kind{event.AcksRaised}, classicMode, event.SlaveJoined},
	{[]event.Kind{event.SetAdopted, event.SlaveSuspected}, withSlaves, event.SlaveLeft},
	{[]event.Kind{event.ConfirmFrozen}, withSlaves, event.NotWritable},
	{[]event.Kind{event.ConfirmThawed, event.Proven}, withSlaves, event.Writable},
	{[]event.Kind{event.HandedOver}, withElections, event.Serving},
}

// foreignEvent reports an event that a mode never emits, and says what to count instead.
func foreignEvent(kind event.Kind, mode broker.Mode) (instead string, foreign bool) {
	for _, row := range modeEvents {
		switch {
		case !slices.Contains(row.kinds, kind) || slices.Contains(row.modes, mode):
		case row.instead == event.None:
			return "it has no controllers, so remove the expectation", true
		default:
			return "its own event is " + row.instead.String(), true
		}
	}
	return "", false
}
