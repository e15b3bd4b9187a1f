package workload

import (
	"cmp"
	"slices"
	"strconv"
	"time"

	"lockstep/checker"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness/setup"
	"lockstep/storage"
)

// stories are those of the workload "positions". Each begins after its message 0 was acknowledged.
var stories = []func(*story) dialogue{
	(*story).unknownPuller, (*story).lateStart, (*story).ownPosition, (*story).commitAfterMove,
	(*story).storeHost, (*story).pullAtSlave, (*story).manyFilters,
}

// unknownPuller: the broker does not guess that a Go broadcaster has the filter of another member.
func (s *story) unknownPuller() dialogue {
	s.client = wire.Go
	broadcaster := s.member("B")
	broadcaster.MessageModel = wire.ModelBroadcasting
	return dialogue{exchanges: []exchange{
		s.joins(brokerParty(s.other, s.master), broadcaster),
		s.pulls(s.atMaster(), "a pull before its heartbeat", s.nth(0, 0), func(f *wire.Frame) outcome {
			if f.Head.Code == wire.CodeSuccess || f.Head.Code == wire.CodePullRetryImmediately {
				return outcome{problem: "it is served with another member's filter"}
			}
			return outcome{}
		}),
	}}
}

// lateStart: a group gets what was sent after it had started, at this broker group or at another.
func (s *story) lateStart() dialogue {
	const registrationTime = 500 * time.Millisecond // The name servers must know that both have the topic.
	first, servers := s.master, setup.Names(len(s.Setup.NamesrvAddrs()), setup.NamesrvNode)
	if s.created[1] != 0 && s.World.Now()-s.created[1] > int64(registrationTime) {
		if peer := s.masterOf(1); s.settled(append(slices.Clone(servers), peer, s.master)...) {
			first = peer
		}
	}
	return dialogue{append(servers, first), []exchange{
		s.joins(brokerParty(s.Client, first), s.member("*")),
		s.send(),
		s.waits(500 * time.Millisecond),
		s.joins(s.atMaster(), s.member("*")),
		s.isTold("the start of a new group", func(offset int64) bool { return offset != noOffset && offset <= s.sent[1] }),
	}}
}

// ownPosition: a lite pull consumer that has run once can still choose the first message.
func (s *story) ownPosition() dialogue {
	lite := s.member("*")
	lite.ConsumeType, lite.Subscriptions[0].SubVersion = wire.ConsumeActively, 1
	return dialogue{exchanges: []exchange{
		s.joins(s.atMaster(), lite),
		s.send(),
		s.isTold("the offset of a pull consumer", func(offset int64) bool { return offset <= s.sent[0] }),
	}}
}

// commitAfterMove: the C++ client keeps its offset after a move back, and its commit must not pass the messages in between.
func (s *story) commitAfterMove() dialogue {
	s.client = wire.CPP
	beyond := s.nth(0, 3)
	var moved wire.PullResponse
	return dialogue{exchanges: []exchange{
		s.joins(s.atMaster(), s.member("*")),
		s.pulls(s.atMaster(), "a pull beyond the end", beyond, func(f *wire.Frame) outcome {
			if f.Head.Code != wire.CodePullOffsetMoved {
				return refusalOf(f)
			}
			return differs(f.Header(&moved), nil)
		}),
		s.pulls(s.atMaster(), "a pull from there", func() int64 { return moved.NextBeginOffset }, anyOutcome),
		s.send(), s.send(),
		s.commits(beyond, anyOutcome),
		s.isTold("the offset after a move back", func(offset int64) bool { return offset <= s.sent[1] }),
	}}
}

// storeHost: a C++ consumer sends a failed message back to its store host, so that must be the master of today.
func (s *story) storeHost() dialogue {
	if s.Setup.FromFiles() { // Those brokers have no addresses of their own.
		return dialogue{}
	}
	s.client = wire.CPP
	var oldest wire.OffsetResponse
	fromFirst := s.member("*")
	fromFirst.ConsumeFromWhere = "CONSUME_FROM_FIRST_OFFSET"
	start := headerRequest(wire.ReqGetMinOffset, wire.QueueOffsetRequest{Topic: positionsTopic})
	return dialogue{exchanges: []exchange{
		s.joins(s.atMaster(), fromFirst),
		s.atMaster().gets("the queue's start", start, func(f *wire.Frame) outcome { return differs(f.Header(&oldest), nil) }),
		s.pulls(s.atMaster(), "the store host of an old message", func() int64 { return oldest.Offset }, ifSuccess(func(f *wire.Frame) outcome {
			first, _ := checker.ParseRecord(f.Body) // An error leaves the size 0.
			rec, damage := storage.DecodeRecord(f.Body[:first.Size])
			if damage != "" {
				return outcome{problem: "its first record has the damage " + damage}
			}
			return differs(rec.StoreHost().String(), cmp.Or(s.Setup.View().Broker(s.master).StoreHost, setup.StoreHostOf(s.master)))
		})),
	}}
}

// pullAtSlave: a slave that serves no pulls forwards them.
func (s *story) pullAtSlave() dialogue {
	slave := s.One("@slaves/a")
	if !s.settled(slave, s.master) {
		return dialogue{}
	}
	if o := s.Setup.View().Broker(slave); !o.ForwardToMaster || setup.HasSmallLimit(o) || s.Setup.LoadPercent > 0 {
		return dialogue{} // A master without room refuses with the same code.
	}
	follows := func() bool {
		b := s.BrokerAt(slave)
		return b != nil && s.Judge.InSet(setup.GroupName(0), b.Status().Self)
	}
	at := brokerParty(s.Client, slave)
	return dialogue{[]string{slave}, []exchange{
		s.joins(s.atMaster(), s.member("*")),
		s.joins(at, s.member("*")),
		s.send(),
		s.pulls(at, "a pull at a slave", s.nth(1, 0), func(f *wire.Frame) outcome {
			if f.Head.Code == wire.CodeSystemBusy && follows() {
				return outcome{problem: "it is refused: " + f.Head.Remark}
			}
			return outcome{}
		}),
	}}
}

// manyFilters: the eviction of the only filter that has read a queue does not take the progress along.
func (s *story) manyFilters() dialogue {
	var heartbeats []exchange
	for i := range mostFilters + 1 {
		heartbeats = append(heartbeats, s.joins(s.atMaster(), s.member("A || own"+strconv.Itoa(i))))
	}
	var start int64
	var pulled wire.PullResponse
	reads := []exchange{
		heartbeats[0],
		s.send(),
		s.isTold("the start of a filter", func(offset int64) bool {
			start = offset
			return offset != noOffset && offset <= s.sent[1]
		}),
		s.pulls(s.atMaster(), "a pull", func() int64 { return start }, ifSuccess(func(f *wire.Frame) outcome { return differs(f.Header(&pulled), nil) })),
		s.commits(func() int64 { return pulled.NextBeginOffset }, anySuccess),
	}
	goesOn := s.isTold("the offset of a new filter with the same tag", func(offset int64) bool { return offset >= pulled.NextBeginOffset })
	return dialogue{exchanges: slices.Concat(heartbeats[:mostFilters], reads, heartbeats[1:], []exchange{goesOn})}
}
