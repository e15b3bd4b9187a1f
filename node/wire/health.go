package wire

import "lockstep/internal/ha"

// Health is the state of a broker's store. A higher value makes a worse master. The
// order is total, so hand-overs to a lower value cannot form a cycle.
type Health int32

// The states. A peer that does not report its health is HealthUnknown.
const (
	HealthUnknown Health = iota
	HealthGood
	HealthDamaged // a stored record cannot be read
	HealthFull    // the disk is full, nearly full, or above its configured watermark
	HealthFullAndDamaged
)

// HealthReport is the part of a heartbeat that describes the broker's store.
type HealthReport struct {
	Health Health `ext:"lsHealth"`
	// Damage names a read that fails on this broker. Controllers only pass it on.
	Damage string `ext:"lsDamage"`
	// Verified is the last HealthAdvice.Verify that this broker has tried on its own store.
	Verified string `ext:"lsVerified"`
}

// HealthAdvice is the controller leader's answer to a HealthReport.
type HealthAdvice struct {
	// Advised is false in answers of followers and of controllers that ignore health.
	Advised bool `ext:"lsAdvised"`
	// Successor tells the master who would be elected in its place. It is 0 when all
	// members are healthy or nobody is electable.
	Successor ha.BrokerID `ext:"lsSuccessor"`
	// StepDown tells the master that Successor is in better health.
	StepDown bool `ext:"lsStepDown"`
	// Isolated tells the master that no slave reaches it, and that they could write without it.
	Isolated bool `ext:"lsIsolated"`
	// SwitchTo tells the master to hand over to this broker, if it is positive.
	SwitchTo ha.BrokerID `ext:"lsSwitchTo"`
	// Rebuild tells a slave to discard its log.
	Rebuild bool `ext:"lsRebuild"`
	// Verify asks a slave to try the read that fails on its master.
	Verify string `ext:"lsVerify"`
	// Unelectable tells the master which members of its set could not be elected now.
	Unelectable IDList `ext:"lsUnelectable"`
	// Impaired tells it which ones have a full or damaged disk.
	Impaired IDList `ext:"lsImpaired"`
}
