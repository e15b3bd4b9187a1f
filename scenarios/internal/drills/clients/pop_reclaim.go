package clients

import (
	"fmt"
	"time"

	"lockstep/checker"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/steps"
	"lockstep/sim"
)

var _ = harness.Register(theme, popReclaim)

const (
	// placesInFlight is the drill's maxInFlightMessages.
	placesInFlight = 2

	placesReturned = "places in flight returned"
	commitAnswered = "commit answered"
)

var popReclaim = steps.Fixed(steps.Scripted(5*time.Second, reclaimScript, harness.Drill{
	ID: "M-pop-reclaim", Name: "pop-reclaim", Brief: "A deleted group gives up its messages in flight",
	Economy: harness.Frugal,
	Story: "A group pops all of maxInFlightMessages, and is deleted without its offsets. Another group's pop makes the broker return those places. " +
		"Nobody has reset the first group, so its next commit counts, also after the master has died.",
	Least: checker.Activity{Marks: []string{placesReturned, commitAnswered}},
	Assertions: []harness.Assertion{
		steps.Assert("the commit counts", "the group's offset is the one that it has committed", func(r *harness.Run) string {
			offset, _ := groupProgress(r, harness.Topic)
			return steps.Unless(offset == placesInFlight, fmt.Sprintf("the group has committed %d, and its offset is %d", placesInFlight, offset))
		}),
		steps.NoLoss,
	},
}), func(s *harness.Setup) {
	steps.SetKey(s, "maxInFlightMessages", fmt.Sprint(placesInFlight))
})

func reclaimScript(r *harness.Run, _ time.Duration) {
	master := r.One("@master/a")
	addr := harness.Addr(master, harness.BrokerPort)
	pop := func(group string, messages int32) {
		h := &wire.PopRequest{
			ConsumerGroup: group, Topic: harness.Topic, QueueID: wire.AllQueues,
			MaxMsgNums: messages, InvisibleTime: 500, InitMode: wire.PopFromFirst,
		}
		r.Post.Post(addr, wire.NewRequest(wire.ReqPop, 0, h, nil), func(*wire.Frame) {})
	}
	pop(consumerGroup, placesInFlight)
	r.After(time.Second, func() {
		r.Post.Post(addr, wire.NewRequest(wire.ReqDeleteGroup, 0, &wire.DeleteGroupRequest{GroupName: consumerGroup}, nil), func(*wire.Frame) {})
	})
	r.After(2*time.Second, func() { pop("drill-other", 1) })
	r.After(3*time.Second, func() {
		if messagesInFlight(r, master) == 1 { // the other group's
			r.Mark(placesReturned)
		}
		commit := &wire.UpdateOffsetRequest{ConsumerGroup: consumerGroup, Topic: harness.Topic, CommitOffset: placesInFlight}
		r.Post.Post(addr, wire.NewRequest(wire.ReqUpdateConsumerOffset, 0, commit, nil), func(f *wire.Frame) {
			if f.Head.Code == wire.CodeSuccess {
				r.Mark(commitAnswered)
			}
		})
	})
	r.After(4*time.Second, func() { r.Strike(sim.CrashExit, time.Second, master) })
}

// messagesInFlight is how many popped messages a broker counts as unacknowledged.
func messagesInFlight(r *harness.Run, name string) (count int) {
	if b := r.BrokerAt(name); b != nil {
		b.Gauges(func(gauge string, value float64) {
			if gauge == "broker_pop_in_flight" {
				count = int(value)
			}
		})
	}
	return count
}
