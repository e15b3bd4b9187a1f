package rehearse

import (
	"fmt"
	"time"

	"lockstep/node/broker"
	"lockstep/scenarios"
	"lockstep/scenarios/internal/harness/setup"
)

// The rows of the failure matrix that have rules of their own.
const (
	masterExit       scenarios.Variant = "master-exit"
	masterPowerLoss  scenarios.Variant = "master-power-loss"
	masterDiskLost   scenarios.Variant = "master-disk-lost"
	masterZone       scenarios.Variant = "master-zone"
	otherZone        scenarios.Variant = "other-zone"
	controlPartition scenarios.Variant = "control-partition"
	quorumLoss       scenarios.Variant = "quorum-loss"
	slaveCrash       scenarios.Variant = "slave-crash"
	slaveLag         scenarios.Variant = "slave-lag"
	slowSlaveDisk    scenarios.Variant = "slow-slave-disk"
	slowMasterDisk   scenarios.Variant = "slow-master-disk"
	masterIsolated   scenarios.Variant = "master-cut-from-slaves"
	brokersCut       scenarios.Variant = "brokers-cut"
	proxyExit        scenarios.Variant = "proxy-exit"
	proxyPowerLoss   scenarios.Variant = "proxy-power-loss"
)

// Clause is one question of a configuration review, with its answer.
type Clause struct {
	Topic string `json:"topic"`
	Text  string `json:"text"`
}

func contract(s *scenarios.Setup) []Clause {
	o := brokerOptions(s)
	return []Clause{
		{"Success", o.Promise()},
		{"Unknown", unknown + repeats(o.DeduplicationWindow)},
		{"Refusal", refusal(s)},
		{"Election", election(s)},
		{"Pop", "A receive, an acknowledgement and a dead letter are stored like a message, so pop consumers stop while writes are refused. " +
			"An answered acknowledgement is final, and a FIFO queue has one holder, unless a fault loses acknowledged messages: then it can also repeat acknowledged ones."},
	}
}

const unknown = "A send that is not proven raises an error in stock clients. They report only their last try, " +
	"so after any error the message may or may not be stored. "

func repeats(window time.Duration) string {
	if window == 0 {
		return "Resend with the same key and deduplicate, or set deduplicationWindowMillis."
	}
	return fmt.Sprintf("Resend the same message within %v, and it is stored once. A later retry, or one to another broker group, is stored again. "+
		"Consumers can still see a redelivery.", window)
}

func refusal(s *scenarios.Setup) string {
	c := setup.ContractOf(s)
	text := "Writes are refused while there is no master, or its disk is full or stalled."
	if c.Needs() > 1 {
		text += fmt.Sprintf(" They need %d of the %d replicas in sync.", c.Needs(), s.Replicas)
	}
	switch s.Lease {
	case broker.LeaseRequired:
		text += fmt.Sprintf(" They stop at most %v after the master last reached a controller majority.", s.LeaseDuration)
		if c.AwaitsWholeSet() && s.Replicas > 1 {
			text += " With writeLease=replicas they go on without controllers, but a forced election must first reach an in-sync replica or know that the master is off."
		}
	case broker.LeaseReplicas:
		text += fmt.Sprintf(" Without a controller majority they go on while every in-sync replica confirms the master, and stop at most %v after that ends."+
			" In return, a forced election must first reach an in-sync replica or know that the master is off.", s.LeaseDuration)
	}
	return text
}

func election(s *scenarios.Setup) string {
	c := setup.ContractOf(s)
	switch {
	case s.Replicas == 1:
		return "There is no other replica. The group is down until its broker returns."
	case s.Mode == broker.ModeClassic:
		return "Nobody is elected. Writes wait until the master returns or an operator promotes a slave."
	case s.Mode == broker.ModeDLedger:
		return fmt.Sprintf("A member needs %d of %d votes, and gets them only if it has every committed message.", c.Holders(), s.Replicas)
	case s.Unclean:
		return "Members of the SyncStateSet come first. Without them any replica can be elected, and the messages that it lacks are lost."
	case c.AwaitsWholeSet():
		return "Only an in-sync replica can be elected, and each has every acknowledged message."
	case c.Holders() == 1:
		return "Any member of the SyncStateSet can be elected, even if it lacks the newest acknowledged messages."
	}
	return fmt.Sprintf("The longest log in the SyncStateSet wins, once %d of its %d members have reported.", s.Replicas-c.Holders()+1, s.Replicas)
}
