package faultmodel

import "time"

// Action is what becomes of a drawn fault.
type Action string

// The actions. After Replace, Shorten and Delay, the world asks again.
const (
	Allow   Action = ""
	Replace Action = "made milder"
	Shorten Action = "shortened"
	Delay   Action = "delayed"
	Refuse  Action = "left out"
)

// Reason says why a fault cannot come as it was drawn.
type Reason string

// The reasons.
const (
	TooManyLosses   Reason = "the group would lose more than its mode and policy outlive"
	WitnessesAway   Reason = "a loss that only peers can show needs them back within 20 s, because elections and recovery wait 30 s"
	OnlyCopy        Reason = "no other replica has a confirmed, undamaged copy"
	NotAimed        Reason = "it may strike an only copy, or end a broker until an operator acts"
	NotReplaced     Reason = "the broker has not healed on its empty disk, so the old one is no loss yet"
	FaultsUnderWay  Reason = "a voter learns of its loss from the others, so the other faults must be over"
	VotersAway      Reason = "every other voter must run and have its vote"
	NoStoreToTake   Reason = "it needs three controllers and a fixed membership, and to damage bytes the file store"
	CannotForget    Reason = "controllers forget only with leases, a fixed membership and no workload that keeps data in them"
	ReplicasNeeded  Reason = "controllers that have forgotten need every replica that they know, undamaged"
	MajorityForgets Reason = "a rollback of a majority of the controllers can lose messages"
	NoQuorum        Reason = "a lasting fault must leave a healthy quorum"
	ClockTooWrong   Reason = "a lease needs clocks that stay within its margin"
	NoVictim        Reason = "in an open world, only the last minInSyncReplicas − 1 brokers by name lose acknowledged bytes"
)

// Verdict is the model's answer about a fault. Its zero value allows the fault.
type Verdict struct {
	Action Action
	Reason Reason
	// With takes the fault's place after Replace or Shorten.
	With Fault
	// A delayed fault is asked about again after Pause, or after each event if that is 0. It is left out
	// once it has waited for the same Reason for Patience.
	Pause, Patience time.Duration
}

func refuse(why Reason) Verdict { return Verdict{Action: Refuse, Reason: why} }

func delay(why Reason, pause, patience time.Duration) Verdict {
	return Verdict{Action: Delay, Reason: why, Pause: pause, Patience: patience}
}
