package scenarios

import (
	"fmt"
	"slices"
	"time"

	"lockstep/checker"
	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/internal/prng"
	"lockstep/node/broker"
	"lockstep/sim"
)

var _ = register(masterCrashMin2, controlPlanePartition, faultDomain)

// masterCrashMin2 is A3 with a floor of two.
var masterCrashMin2 = &Drill{
	ID: "A4", Name: "master-crash-min2",
	Story: "The master dies with minInSyncReplicas 2: the new master is elected but not writable until a replica has re-entered the set.",
	Needs: func(s *Setup) string {
		if s.Min < 2 {
			return "minInSyncReplicas=2 or more: a new master alone may write otherwise"
		}
		return ""
	},
	Pin: func(rnd *prng.Source, s *Setup) {
		s.Replicas, s.Controllers, s.Min = max(3, s.Replicas), max(3, s.Controllers), 2
		s.All = rnd.Chance(3, 4)
		s.Throttle = 0
	},
	Begin:  func(r *Run) { r.stageInFlight() },
	Faults: loseMasterInFlight,
	Least:  checker.Activity{Before: 20, InFlight: 1, After: 20},
	Assertions: append([]Assertion{
		{"not writable below the floor", "in the new epoch nothing is acknowledged before a set of two is committed", func(r *Run) string {
			e, ok := r.electedAfterFault()
			if !ok {
				return moot
			}
			grown := r.firstSetOf(e.Epoch, 2)
			for i := range r.Judge.AckLog {
				a := &r.Judge.AckLog[i]
				if a.Group == GroupName(0) && a.Epoch == e.Epoch && (grown == 0 || a.At < grown) {
					return fmt.Sprintf("acknowledged at %.3fs, set of two committed at %.3fs", float64(a.At)/1e9, float64(grown)/1e9)
				}
			}
			return ""
		}},
	}, failover...),
}

// firstSetOf is when the epoch's committed set first had n members; 0 never.
func (r *Run) firstSetOf(epoch ha.MasterEpoch, n int) int64 {
	e, ok := r.Judge.First(event.SetAltered, func(e event.Event) bool {
		return e.Group == GroupName(0) && e.Epoch == epoch && len(e.Set) >= n
	})
	if !ok {
		return 0
	}
	return e.At
}

// controlPlanePartition cuts the master from the controllers and nothing else.
var controlPlanePartition = &Drill{
	ID: "A5", Name: "control-plane-partition",
	Story: "The master loses the controllers but keeps clients and slaves. It is silent to them, a slave is elected and stops following; under all-ack the old master can acknowledge nothing any more, with a lease it also knows so.",
	Needs: replicas2,
	Pin: func(rnd *prng.Source, s *Setup) {
		s.Replicas, s.Controllers = max(3, s.Replicas), max(3, s.Controllers)
		s.All = rnd.Chance(1, 2)
		s.Count = pick(rnd, 1, 2)
		s.Min = pick(rnd, 1, 2)
		s.Throttle = 0
	},
	Faults: func(c *Cast) []*sim.Fault {
		return []*sim.Fault{Sever(sim.Cut, sim.Split, c.Between(3*time.Second, 6*time.Second), c.Outage(40*time.Second, 50*time.Second), []string{"@master/a"}, []string{"@controllers"})}
	},
	Least: checker.Activity{Before: 20, After: 20},
	Assertions: []Assertion{
		{"heartbeat lost, then election", "a member of the set is elected after the heartbeat time-out", func(r *Run) string {
			e, ok := r.electedAfterFault()
			if !ok {
				return "nobody was elected"
			}
			if least := r.Setup.silence(); e.At-r.Judge.FirstFault < int64(least-1500*time.Millisecond) {
				return fmt.Sprintf("elected after %.1fs, time-out %v", float64(e.At-r.Judge.FirstFault)/1e9, least)
			}
			return ""
		}},
		{"slaves leave the old master", "each of the other replicas follows the new master while the old one is cut off", slavesLeave},
		{"old master stops succeeding", "under all-ack no send is acknowledged in the old epoch once the new master serves", func(r *Run) string {
			if !r.Setup.All {
				return moot
			}
			return r.oldEpochAcksAfterServing()
		}},
		{"no ack after the fence", "with a required lease the old master acknowledges nothing after its deadline", func(r *Run) string {
			if r.Setup.Lease != broker.LeaseRequired {
				return moot
			}
			limit := r.Judge.FirstFault + int64(r.Setup.LeaseDuration) + r.within(100*time.Millisecond)
			old := r.epochAtFault()
			for i := range r.Judge.AckLog {
				if a := &r.Judge.AckLog[i]; a.Group == GroupName(0) && a.Epoch == old && a.At > limit && !r.mayResume(a.At) {
					return fmt.Sprintf("acknowledged in epoch %d %.1fs after the cut, lease %v", old, float64(a.At-r.Judge.FirstFault)/1e9, r.Setup.LeaseDuration)
				}
			}
			return ""
		}},
		{"no loss under all-ack", "nothing acknowledged by every member is lost, with or without a lease", func(r *Run) string {
			if !r.Setup.All {
				return moot
			}
			if r.Judge.Ledger.Counts.Lost > 0 {
				return fmt.Sprintf("%d lost", r.Judge.Ledger.Counts.Lost)
			}
			return ""
		}},
		{"loss is the oracle's", "fewer copies lose exactly what the ledger allows; two of three with a lease lose nothing when one broker is cut off", lossIsTheOracles},
	},
}

// mayResume reports whether the isolated master may hold a new lease at an instant: the
// cut has ended, and nobody was elected in its place.
func (r *Run) mayResume(now int64) bool {
	if e, elected := r.electedAfterFault(); elected && e.At <= now || len(r.Judge.Struck) == 0 {
		return false
	}
	cut := r.Judge.Struck[0]
	return cut.Fault.For > 0 && now >= cut.At+cut.Fault.For
}

// lossIsTheOracles compares what is lost with what the ledger allows, and with nothing
// where one broker alone was cut off and two of three copies had to be there.
func lossIsTheOracles(r *Run) string {
	c, s, struck := r.Judge.Ledger.Counts, &r.Setup, r.Judge.Struck
	if c.Lost != c.LossAllowed {
		return fmt.Sprintf("%d lost, %d allowed", c.Lost, c.LossAllowed)
	}
	if c.Lost == 0 || s.All || s.Count != 2 || s.Replicas != 3 || s.Lease != broker.LeaseRequired || len(struck) == 0 || len(struck[0].Fault.Sides) == 0 {
		return ""
	}
	if side := struck[0].Fault.Sides[0]; len(slices.DeleteFunc(slices.Clone(side), func(n string) bool { return !isBroker(n) })) == 1 {
		return fmt.Sprintf("%d lost with two copies of three and a lease, when %v was cut off", c.Lost, side)
	}
	return ""
}

// slavesLeave looks for every replica that is neither the old master nor the new one
// among those that follow in the new epoch.
func slavesLeave(r *Run) string {
	e, ok := r.electedAfterFault()
	if !ok {
		return moot
	}
	old := r.masterAtFault()
	for i := range r.Setup.Replicas {
		n := BrokerNode(0, i)
		if id := r.idOf(n); id == old || id == e.Broker {
			continue
		}
		if _, ok := r.Judge.First(event.Following, func(f event.Event) bool {
			return f.Node == n && f.Epoch >= e.Epoch && f.At >= e.At && (r.Healed == 0 || f.At < r.Healed)
		}); !ok {
			return fmt.Sprintf("%s does not follow the master of epoch %d, elected at %s", n, e.Epoch, at(e.At))
		}
	}
	return ""
}

// masterAtFault is group a's master when the first fault fired.
func (r *Run) masterAtFault() (id ha.BrokerID) {
	for i := range r.Judge.Roles {
		if c := &r.Judge.Roles[i]; c.Group == GroupName(0) && int64(c.At*1e9) <= r.Judge.FirstFault {
			id = ha.BrokerID(c.Master)
		}
	}
	return id
}

// epochAtFault is group a's epoch when the first fault fired.
func (r *Run) epochAtFault() ha.MasterEpoch {
	epoch := ha.MasterEpoch(0)
	for i := range r.Judge.Roles {
		c := &r.Judge.Roles[i]
		if c.Group == GroupName(0) && int64(c.At*1e9) <= r.Judge.FirstFault {
			epoch = ha.MasterEpoch(c.Epoch)
		}
	}
	return epoch
}

// oldEpochAcksAfterServing names an acknowledgement of an older epoch after a
// newer one began to serve.
func (r *Run) oldEpochAcksAfterServing() string {
	e, ok := r.Judge.First(event.Serving, func(e event.Event) bool { return e.Group == GroupName(0) && e.Epoch > r.epochAtFault() })
	if !ok {
		return moot
	}
	for i := range r.Judge.AckLog {
		if a := &r.Judge.AckLog[i]; a.Group == GroupName(0) && a.Epoch < e.Epoch && a.At > e.At {
			return fmt.Sprintf("%s acknowledged in epoch %d at %.3fs, epoch %d serves since %.3fs", a.Node, a.Epoch, float64(a.At)/1e9, e.Epoch, float64(e.At)/1e9)
		}
	}
	return ""
}

// faultDomain isolates the master with a client, or with a client and one slave.
var faultDomain = &Drill{
	ID: "A6", Name: "fault-domain-isolation",
	Story: "The master and a client, or the master, a slave and a client, are cut off from everything else. The majority elects; after healing the longer log does not win and the minority's tail is cut.",
	Needs: replicas2,
	Pin:   controlPlanePartition.Pin,
	Faults: func(c *Cast) []*sim.Fault {
		side := []string{"@master/a", ProducerNode(0)}
		if c.Setup.Replicas > 2 && c.Rnd.Chance(1, 2) {
			side = append(side, "@slave/a/0")
		}
		return []*sim.Fault{Sever(sim.Cut, sim.Split, c.Between(3*time.Second, 6*time.Second), c.Outage(40*time.Second, 50*time.Second), side, []string{"@rest"})}
	},
	Least: checker.Activity{Before: 20, After: 20},
	Assertions: append([]Assertion{
		{"the majority elects", "somebody on the larger side, and nobody on the smaller, is elected while the master is isolated; nobody at all if the smaller side can meet a count of 2 or more", majorityElects},
		{"the longer log does not win", "the isolated master leads no more before a later set names it, and begins to follow at or below the place where the new epoch began: what it appended alone is cut", longerLogCut},
		{"business keys reconcile", "every key is acknowledged and present, or refused and absent, or unknown", func(r *Run) string {
			for _, f := range r.Findings {
				if f.Judge == "queue" && f.Name != "vacuous" {
					return f.Text
				}
			}
			return ""
		}},
	}, controlPlanePartition.Assertions[2:]...),
}

// majorityElects finds the elections of the time in which the first fault isolated the
// master's side.
func majorityElects(r *Run) string {
	if len(r.Judge.Struck) == 0 || len(r.Judge.Struck[0].Fault.Sides) == 0 {
		return "nobody was isolated"
	}
	x, n := r.Judge.Struck[0], 0
	for i := range r.Judge.Events {
		e := &r.Judge.Events[i]
		if e.Kind != event.Elected || e.Group != GroupName(0) || e.At < x.At || e.At >= x.At+x.Fault.For {
			continue
		}
		n++
		if node := r.Truth.Node(e.Group, e.Broker); slices.Contains(x.Fault.Sides[0], node) {
			return fmt.Sprintf("%s is elected at %s, on the side of %v", node, at(e.At), x.Fault.Sides[0])
		}
	}
	isolated := 0
	for _, node := range x.Fault.Sides[0] {
		if isBroker(node) {
			isolated++
		}
	}
	s := r.Setup
	switch waits := !s.All && !s.Unclean && s.Count > 1 && isolated >= s.Count; {
	case waits && n > 0:
		return "somebody was elected without a read quorum"
	case !waits && n == 0:
		return "nobody was elected"
	}
	return ""
}

// longerLogCut follows the isolated master until it is a member again.
func longerLogCut(r *Run) string {
	e, ok := r.electedAfterFault()
	if !ok {
		return moot
	}
	old := r.masterAtFault()
	node := r.Truth.Node(GroupName(0), old)
	start, ok := r.Judge.First(event.BarrierAppended, func(x event.Event) bool { return groupIs(x, 0) && x.Epoch == e.Epoch })
	if !ok || e.Broker == old {
		return moot // the epoch never began, or the isolated one itself was chosen
	}
	for i := range r.Judge.Events {
		x := &r.Judge.Events[i]
		switch {
		case x.At < e.At || !groupIs(*x, 0):
		case x.Kind == event.SetAltered && x.Set.Has(old):
			return fmt.Sprintf("set %v names the isolated master at %s, before it followed anybody", x.Set, at(x.At))
		case x.Kind == event.Elected && x.Broker == old:
			return fmt.Sprintf("the isolated master is elected in epoch %d at %s, before it followed anybody", x.Epoch, at(x.At))
		case x.Kind != event.Following || x.Node != node || x.Epoch < e.Epoch:
		case x.Off > start.Off:
			return fmt.Sprintf("%s follows from %d on at %s, epoch %d began at %d: it keeps what it appended alone", node, x.Off, at(x.At), e.Epoch, start.Off)
		default:
			return ""
		}
	}
	return node + " never followed the new master"
}
