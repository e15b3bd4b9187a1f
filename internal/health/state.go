package health

import (
	"fmt"
	"slices"
	"strings"

	"lockstep/internal/ha"
)

// State is the condition of a broker group.
type State string

// The states, from best to worst.
const (
	Healthy         State = "healthy"
	Slow            State = "slow"
	Degraded        State = "degraded"
	NoSafeSuccessor State = "no safe successor"
	Unwritable      State = "unwritable"
)

// Severity is 0 for Healthy and 4 for Unwritable.
func (s State) Severity() int {
	return slices.Index([]State{Healthy, Slow, Degraded, NoSafeSuccessor, Unwritable}, s)
}

// Cause is the kind of a reason, for labels and for choosing a remedy.
type Cause string

// The causes.
const (
	CauseNone        Cause = "none"
	CauseNoMaster    Cause = "no_master"
	CauseControllers Cause = "controllers"
	CauseMasterDisk  Cause = "master_disk"
	CauseRefusing    Cause = "master_refuses"
	CauseReplicaDown Cause = "replica_down"
	CauseReplicaLag  Cause = "replica_lag"
	CauseReplicaDisk Cause = "replica_disk"
	CauseUnelectable Cause = "replica_unelectable"
	CauseReplicaLink Cause = "replica_link"
	CauseOverload    Cause = "overload"
)

// Verdict is a state with its reason.
type Verdict struct {
	State  State  `json:"state"`
	Cause  Cause  `json:"cause"`
	Reason string `json:"reason"`
}

// SlowAfter is the replication lag or disk wait at which a group is slow.
const SlowAfter Millis = 1000

// Leader returns the master of the highest epoch, or nil.
func Leader(reports ...*Broker) (leader *Broker) {
	for _, b := range reports {
		if b.Master != nil && (leader == nil || b.Epoch > leader.Epoch) {
			leader = b
		}
	}
	return leader
}

// Assess gives a group its state, from the reports of those brokers that answer.
func Assess(reports ...*Broker) Verdict {
	b := Leader(reports...)
	if b == nil {
		return Verdict{Unwritable, CauseNoMaster, "no broker answers as master"}
	}
	for _, check := range []func(*Broker) Verdict{unwritable, noSuccessor, degraded, slow} {
		if v := check(b); v.State != "" {
			return v
		}
	}
	m := b.Master
	reason := fmt.Sprintf("%d replicas are in sync", 1+m.Count(m.Current))
	switch {
	case m.Count(m.Current) == 0:
		reason = "one replica, as configured: nothing can replace it"
	case !m.AllAck && m.Acks < 2:
		reason += "; sends do not wait for the slaves"
	}
	return Verdict{Healthy, CauseNone, reason}
}

const controllersLost = "the master hears no leading controller"

func unwritable(b *Broker) Verdict {
	m := b.Master
	current, inSync := 1+m.Count(m.Current), 1+m.Count(isInSync)
	switch {
	case m.OutOfSpace && b.DiskProblem == NoInodes:
		return Verdict{Unwritable, CauseMasterDisk, "the master's disk is " + NoInodes}
	case m.OutOfSpace:
		return Verdict{Unwritable, CauseMasterDisk, "the master's disk is full"}
	case m.DiskWait >= m.Timeout:
		return m.diskWait(Unwritable)
	case m.Refusal != "" && m.ControllersLost:
		return Verdict{Unwritable, CauseControllers, controllersLost + " and refuses sends"}
	case m.Refusal != "" && current < m.Floor, !m.AllAck && current < m.Acks:
		return b.blameReplicas(Unwritable, fmt.Sprintf("sends need %d replicas in sync and have %d", m.Needed(), current))
	case m.Refusal != "":
		return Verdict{Unwritable, CauseRefusing, "the master refuses sends: " + m.Refusal}
	case m.AllAck && current < inSync:
		return b.blameReplicas(Unwritable, "sends time out waiting for a member of the SyncStateSet")
	}
	return Verdict{}
}

func noSuccessor(b *Broker) Verdict {
	m := b.Master
	switch have, need := m.Count(m.Electable), b.ElectionQuorum(); {
	case m.ControllersLost:
		return Verdict{NoSafeSuccessor, CauseControllers, controllersLost}
	case m.Expected > 1 && have < need:
		return b.blameReplicas(NoSafeSuccessor, fmt.Sprintf("replacing the master needs %d of the other replicas and has %d", need, have))
	}
	return Verdict{}
}

func degraded(b *Broker) Verdict {
	m := b.Master
	fit := 1 + m.Count(func(r Replica) bool { return m.Electable(r) && !r.Impaired })
	switch {
	case b.DiskProblem != "":
		return Verdict{Degraded, CauseMasterDisk, "the master's disk is " + b.DiskProblem}
	case fit < m.Expected:
		return b.blameReplicas(Degraded, fmt.Sprintf("%d of %d replicas are healthy", fit, m.Expected))
	}
	return Verdict{}
}

func slow(b *Broker) Verdict {
	m := b.Master
	if m.OverloadedAt > 0 {
		return Verdict{Slow, CauseOverload, fmt.Sprintf("overload: the disks or links carry %d bytes a second, and the master delays or refuses the excess", m.OverloadedAt)}
	}
	if m.DiskWait >= SlowAfter {
		return m.diskWait(Slow)
	}
	for _, r := range m.Replicas {
		if !r.Learner && r.Lag >= SlowAfter {
			if cause, text := r.sickness(); cause != CauseNone {
				return Verdict{Slow, cause, b.name(r) + " " + text}
			}
			return Verdict{Slow, CauseReplicaLag, b.name(r) + " is " + r.behind()}
		}
	}
	return Verdict{}
}

func (m *Master) diskWait(state State) Verdict {
	return Verdict{state, CauseMasterDisk, fmt.Sprintf("a write has waited %v for the master's disk", m.DiskWait.Duration())}
}

func (b *Broker) name(r Replica) string { return ha.BrokerName(b.Group, r.ID) }

// blameReplicas adds each replica's problem to a summary. The first one gives the cause.
func (b *Broker) blameReplicas(state State, summary string) Verdict {
	m, v := b.Master, Verdict{state, CauseReplicaDown, summary}
	var problems []string
	for _, r := range m.Replicas {
		if cause, text := m.problem(r); cause != CauseNone {
			if len(problems) == 0 {
				v.Cause = cause
			}
			problems = append(problems, b.name(r)+" "+text)
		}
	}
	if unseen := m.Expected - 1 - m.Count(func(r Replica) bool { return !r.Learner }); unseen > 0 {
		problems = append(problems, fmt.Sprintf("%d of totalReplicas=%d not connected", unseen, m.Expected))
	}
	if len(problems) > 0 {
		v.Reason += ": " + strings.Join(problems, "; ")
	}
	return v
}

func (m *Master) problem(r Replica) (Cause, string) {
	switch cause, text := r.sickness(); {
	case r.Learner:
	case !r.Connected:
		return CauseReplicaDown, "is not connected"
	case r.Impaired:
		return CauseReplicaDisk, "has a full, damaged or stuck disk"
	case cause != CauseNone && !m.Current(r):
		return cause, text
	case !r.InSync:
		return CauseReplicaLag, "is out of sync, " + r.behind()
	case !m.Current(r):
		return CauseReplicaLag, "is " + r.behind()
	case r.Unelectable:
		return CauseUnelectable, "is not electable"
	}
	return CauseNone, ""
}

// noticeable is the delay of a disk or link that is named as the reason why a replica is behind.
const noticeable Millis = 100

// sickness names the disk or link that holds a replica back, if the master has measured one.
func (r Replica) sickness() (Cause, string) {
	switch {
	case r.Silence > 0:
		return CauseReplicaLink, fmt.Sprintf("has not answered the master for %v", r.Silence.Duration())
	case r.DiskWait >= max(noticeable, r.RoundTrip/2):
		return CauseReplicaDisk, fmt.Sprintf("has a slow disk: a write or sync takes %v", r.DiskWait.Duration())
	case r.RoundTrip >= noticeable:
		return CauseReplicaLink, fmt.Sprintf("has a slow link to the master: a round trip takes %v", r.RoundTrip.Duration())
	}
	return CauseNone, ""
}

func (r Replica) behind() string {
	return fmt.Sprintf("%d bytes and %v behind", r.LagBytes, r.Lag.Duration())
}
