package maintenance

import (
	"fmt"
	"regexp"
	"slices"
	"time"

	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/node/controller"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/steps"
	"lockstep/sim"
)

// A host returns before any time-out has ended, or after the lease.
const shortReboot, longReboot = time.Second, 12 * time.Second

var endOfWait = regexp.MustCompile(`ends in \w+ \(restartedElectionWaitMillis\)`)

// perform does one step as the manual says, lets the group settle, and records the outcome.
func (o *operator) perform(s step) {
	// The previous step leaves both, but an edited plan can have faults of its own.
	o.current = &outcome{step: s}
	o.await("a master and a running slave", func() bool { return o.master() != noHost && len(o.slaves()) > 0 })
	if o.stuck() {
		return
	}
	began := o.World.Now()
	done := &outcome{step: s, variant: o.Setup.Variant, quorumSince: began}
	done.brokerAbsent = len(o.running(o.brokers)) < max(len(o.brokers), int(spare))
	o.current = done
	o.Operator("begins " + s.String())
	o.act(s)
	o.settle()
	if o.stuck() {
		return
	}
	done.pause = o.LongestGap(group, done.quorumSince) - o.World.Slack()
	done.tornWrite = !s.planned() && o.Judge.Count(event.ClaimBroken, func(e event.Event) bool { return e.At >= began }) > 0
	done.waitLogged = slices.ContainsFunc(o.Judge.Events, func(e event.Event) bool {
		return e.At >= began && endOfWait.MatchString(e.Text)
	})
	all := harness.State[[]*outcome](o.Run)
	*all = append(*all, done)
}

func (o *operator) act(s step) {
	h := harness.Pick(o.rnd, o.slaves()...)
	switch {
	case s.target == master:
		h = o.master()
	case s.target == "" && o.down != noHost:
		h = o.down
	}
	switch s.action {
	case restart, crash:
		nodes := o.nodesOf(h)
		if s.target == allHosts {
			nodes = o.members()
		}
		nodes = o.running(nodes)
		o.takeDown(nodes...)
		o.wait(harness.Pick(o.rnd, shortReboot, longReboot))
		o.bringUp(nodes...)
	case stop, lose:
		o.takeDown(o.nodesOf(h)...)
		o.down = h
	case start:
		o.bringUp(o.nodesOf(h)...)
		o.down = noHost
	case replace:
		o.replaceHost(h)
		o.down = noHost
	case switchMaster:
		o.switchMaster()
	case addController:
		o.addController(spare)
	case removeController:
		o.removeController(h)
	case addReplica:
		o.addBroker(spare)
	case removeReplica:
		o.takeDown(h.broker())
		o.brokers = steps.Others(o.brokers, h.broker())
		o.forgetBroker(o.IDOf(h.broker()))
	}
}

// takeDown stops nodes in turn: the broker first, as the systemd units do. If the step is not planned,
// it cuts their power at once.
func (o *operator) takeDown(nodes ...string) {
	kind := sim.PowerLoss
	if o.current.planned() {
		kind = sim.Stop
	}
	for _, n := range o.running(nodes) {
		o.strike(kind, n)
		o.await(n+" to stop", func() bool { return o.World.Machine(n) == nil })
	}
}

func (o *operator) bringUp(nodes ...string) {
	hadQuorum, controllers := o.quorumRuns(), len(o.running(o.controllers))
	o.strike(sim.Start, nodes...)
	o.await(fmt.Sprint(nodes, " to start"), func() bool { return len(o.running(nodes)) == len(nodes) })
	if !hadQuorum {
		o.current.quorumLost, o.current.quorumSince = true, o.World.Now()
	}
	if up := len(o.running(o.controllers)); controllers < up && up < len(o.controllers) {
		o.current.blindStart = true
	}
}

func (o *operator) replaceHost(h host) {
	o.takeDown(o.nodesOf(h)...)
	id, wasMember := o.IDOf(h.broker()), slices.Contains(o.brokers, h.broker())
	o.removeController(h)
	o.strike(sim.WipeDisk, o.present(h.broker(), h.controller())...)
	if o.Setup.Controllers > 0 {
		o.addController(h)
	}
	o.addBroker(h)
	o.settle()
	if wasMember {
		o.forgetBroker(id)
	}
}

func (o *operator) addBroker(h host) {
	o.bringUp(o.stopped(h.broker())...)
	o.brokers = append(steps.Others(o.brokers, h.broker()), h.broker())
}

func (o *operator) stopped(nodes ...string) []string {
	return slices.DeleteFunc(nodes, func(n string) bool { return o.World.Machine(n) != nil })
}

func (o *operator) forgetBroker(id ha.BrokerID) {
	if o.Setup.Controllers > 0 {
		removal := wire.CleanBrokerDataRequest{BrokerName: group, IDs: fmt.Sprint(id)}
		o.insist(o.leader, wire.NewRequest(wire.ReqCleanBrokerData, 0, removal, nil))
	}
}

func (o *operator) addController(h host) {
	name := h.controller()
	o.bringUp(o.stopped(name)...)
	var status wire.ControllerStatus
	addr := func() string { return harness.Addr(name, harness.ControllerPort) }
	o.await("the store of "+name, func() bool {
		body := o.insist(addr, wire.NewRequest(wire.ReqControllerStatus, 0, nil, nil))
		return wire.UnmarshalBody(body, &status) == nil && status.Self.Store != ""
	})
	self := status.Self
	addition := wire.ControllerAction{ID: self.ID, Address: self.Address, RaftAddress: self.RaftAddress, Store: self.Store}
	o.insist(o.leader, wire.NewRequest(wire.ReqAddController, 0, addition, nil))
	o.await(name+" to vote", func() bool {
		c, runs := o.World.Machine(name).(*controller.Controller)
		return runs && c.Votes()
	})
	o.controllers = append(steps.Others(o.controllers, name), name)
}

func (o *operator) removeController(h host) {
	if !slices.Contains(o.controllers, h.controller()) {
		return
	}
	o.insist(o.leader, wire.NewRequest(wire.ReqRemoveController, 0, wire.ControllerAction{ID: fmt.Sprint("n", h)}, nil))
	o.controllers = steps.Others(o.controllers, h.controller())
	o.takeDown(h.controller())
}

// switchMaster moves the master back to where it was, if it can. Meanwhile a client pipelines sends to the target.
func (o *operator) switchMaster() {
	from, to := o.master(), o.exMaster
	if !slices.Contains(o.slaves(), to) {
		to = harness.Pick(o.rnd, o.slaves()...)
	}
	addr := o.leader
	if o.Setup.Is(dledger) {
		addr = func() string { return harness.Addr(from.broker(), harness.BrokerPort) }
	}
	o.pipeline(harness.Addr(to.broker(), harness.BrokerPort))
	o.wait(pipelinedSends * pipelinePause / 4)
	o.insist(addr, wire.NewRequest(wire.ReqSwitchMaster, 0, wire.ReplicaAction{BrokerName: group, BrokerID: o.IDOf(to.broker())}, nil))
	o.exMaster = from
}

const pipelinedSends, pipelinePause = 150, 4 * time.Millisecond

// pipeline writes sends to one queue on one connection, and notes the queue offsets of those that succeed.
func (o *operator) pipeline(addr string) {
	offsets := slices.Repeat([]int64{notAcknowledged}, pipelinedSends)
	o.current.offsets = offsets
	o.Post.HangUp(addr)
	for i := range offsets {
		o.After(time.Duration(i+1)*pipelinePause, func() {
			head := &wire.SendMessageRequest{ProducerGroup: "raw", Topic: "Pipelined", DefaultTopic: "TBW102", DefaultTopicQueueNums: 1}
			o.Post.Post(addr, wire.NewRequest(wire.ReqSendMessageV2, 0, head, []byte("m")), func(f *wire.Frame) {
				var answer wire.SendMessageResponse
				if f.Head.Code == wire.CodeSuccess && f.Header(&answer) == nil {
					offsets[i] = int64(answer.QueueOffset)
				}
			})
		})
	}
}
