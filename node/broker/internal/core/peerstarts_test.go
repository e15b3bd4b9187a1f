package core

import (
	"strings"
	"testing"
	"time"

	"lockstep/node"
	"lockstep/node/broker/internal/metadata"
	"lockstep/node/wire"
)

const (
	pairNamesrv = "ns:9876"
	// peerSession is the connection of a's requests at b.
	peerSession node.SessionID = 6
)

// pair is the masters of two broker groups with the old topic T. Only a has a name server, which the test plays.
type pair struct {
	a, b    *bench
	addrOf  map[node.SessionID]string // a's connections
	brokers []wire.BrokerData         // of the route
	// answer stands in for b, unless it is nil. If it returns nil, the request is lost.
	answer    func(request *wire.Frame) *wire.Frame
	questions int // that have gone to b
}

func newPair(t *testing.T) *pair {
	o := benchOptions()
	o.YoungTopicBytes, o.NamesrvAddr = 1, []string{pairNamesrv}
	p := &pair{a: newPendingBench(t, o), addrOf: map[node.SessionID]string{}}
	o.BrokerName, o.Address, o.NamesrvAddr = "broker-b", "10.0.0.7:10911", nil
	p.b = newPendingBench(t, o)
	p.b.now.Wall += time.Hour.Milliseconds() // The clocks need not agree.
	for _, h := range []*bench{p.a, p.b} {
		p.brokers = append(p.brokers, wire.BrokerData{BrokerName: h.b.o.BrokerName, BrokerAddrs: map[int64]string{0: h.b.o.Address}})
		h.sendTagged("a1")
	}
	p.pass(5 * time.Minute)
	p.questions = 0
	return p
}

// exchange carries a's requests and their answers.
func (p *pair) exchange() {
	for a := p.a; len(a.dials)+len(a.outgoing) > 0; a.run() {
		dials, sends := a.dials, a.outgoing
		a.dials, a.outgoing = nil, nil
		for _, d := range dials {
			if d.Addr == pairNamesrv || d.Addr == p.b.b.o.Address {
				p.addrOf[d.Session] = d.Addr
				a.b.SessionUp(a.now, d.Session, node.Peer{Link: wire.Remoting, Addr: d.Addr})
			}
		}
		for _, s := range sends {
			if answer := p.serve(p.addrOf[s.To], &s.Frame); answer != nil {
				answer.Link = wire.Remoting
				a.b.Receive(a.now, s.To, answer)
			}
		}
	}
}

func (p *pair) serve(addr string, f *wire.Frame) *wire.Frame {
	if addr == pairNamesrv {
		return new(wire.NewResponse(&f.Head, wire.CodeSuccess, nil, wire.MarshalBody(wire.RouteData{BrokerDatas: p.brokers})))
	}
	p.questions++
	if p.answer != nil {
		return p.answer(f)
	}
	p.b.put(peerSession, *f)
	p.b.run()
	if answer := p.b.answer(peerSession, f.Head.Opaque); answer != nil {
		return answer
	}
	p.b.pass(600 * time.Millisecond) // It waits for a broadcaster's pulls.
	return p.b.answer(peerSession, f.Head.Opaque)
}

// passBriefly lets only a's time pass.
func (p *pair) passBriefly(d time.Duration) {
	p.exchange()
	p.a.pass(d)
}

func (p *pair) pass(d time.Duration) {
	for ; d > 0; d -= time.Second {
		p.exchange()
		p.a.pass(time.Second)
		p.b.pass(time.Second)
	}
	p.exchange()
}

// send stores messages at a, and lets time pass.
func (p *pair) send(bodies string, then time.Duration) {
	p.a.sendTagged(bodies)
	p.pass(then)
}

// begin sends a request to a, and returns what will have its answer.
func (p *pair) begin(code int32, header any, body []byte) func() *wire.Frame {
	f := p.a.request(code, header, body)
	p.a.put(2, f)
	p.a.run()
	return func() *wire.Frame { return p.a.answer(2, f.Head.Opaque) }
}

func (p *pair) beginHeartbeat() func() *wire.Frame {
	d := wire.ConsumerData{GroupName: "G", ConsumeType: wire.ConsumePassively, MessageModel: wire.ModelClustering,
		ConsumeFromWhere: wire.ConsumeFromLast, Subscriptions: []wire.SubscriptionData{sub("T", "*", 1)}}
	return p.begin(wire.ReqHeartbeat, nil, wire.MarshalBody(wire.HeartbeatData{ClientID: "member-2", ConsumerDataSet: []wire.ConsumerData{d}}))
}

func (p *pair) beginQuery() func() *wire.Frame {
	return p.begin(wire.ReqQueryConsumerOffset, &wire.QueryOffsetRequest{ConsumerGroup: "G", Topic: "T"}, nil)
}

// wantAtA lets the group come to a, and checks what it gets there.
func (p *pair) wantAtA(want string) {
	p.a.t.Helper()
	answer := p.beginHeartbeat()
	p.pass(time.Second)
	p.a.ok(answer())
	p.a.join(2, "*").gain(want)
}

func lose(*wire.Frame) *wire.Frame { return nil }

func TestGroupStartsWhenItHasStartedElsewhere(t *testing.T) {
	for name, between := range map[string]func(*pair){
		"at once":             func(*pair) {},
		"both read from disk": func(p *pair) { p.pass(10 * time.Minute); p.a.cool(); p.b.cool() },
		"after a failover":    func(p *pair) { p.b.failOver() },
	} {
		t.Run(name, func(t *testing.T) {
			p := newPair(t)
			p.send("a2", 5*time.Minute)
			p.b.join(2, "*").leave()
			p.send("a3 a4", time.Second)
			between(p)
			p.wantAtA("a3 a4")
		})
	}
}

func TestStartAtTheEndOfASegmentHasADate(t *testing.T) {
	p := newPair(t)
	p.b.join(3, "*", func(d *wire.ConsumerData) { d.ConsumeFromWhere = wire.ConsumeFromFirst })
	p.send("a2", 5*time.Minute)
	large := strings.Repeat("x", int(p.b.b.o.MappedFileSizeCommitLog)/2)
	p.b.ok(p.b.send("T", 0, "", large))
	padding := p.b.b.log.End()
	p.b.ok(p.b.send("T", 0, "", large))
	p.b.reopen(0) // at the floor, where a start has no time
	p.b.b.metadata.FixStart(metadata.OffsetKey{Group: "G", Topic: "T"}, metadata.Start{Log: padding})
	p.send("a3", time.Minute)
	p.b.cool()
	p.wantAtA("a3")
}

func TestGroupWithoutAStartDatesFromItsNewestMessage(t *testing.T) {
	for _, cold := range []bool{false, true} {
		p := newPair(t)
		p.send("a2", 5*time.Minute)
		p.b.sendTagged("b2")
		p.b.commit("G", "T", 0, 2)
		p.send("a3", time.Minute)
		if cold {
			p.b.cool()
		}
		p.wantAtA("a3")
	}
}

func TestGroupThatIsNewEverywhereGetsWhatIsSentDuringTheQuestion(t *testing.T) {
	p := newPair(t)
	heartbeat, query := p.beginHeartbeat(), p.beginQuery()
	p.a.sendTagged("a2")
	if heartbeat() != nil || query() != nil {
		t.Fatal("a request is answered while the start is open")
	}
	p.exchange()
	p.a.ok(heartbeat())
	if got := extInt(t, p.a.ok(query()), "offset"); got != "1" {
		t.Errorf("the query answers %s, want 1", got)
	}
	p.a.join(3, "*").gain("a2")
	if p.questions != 1 {
		t.Errorf("b got %d questions, want 1", p.questions)
	}
}

func TestSilentBrokerGroupMayHaveStartedAMinuteAgo(t *testing.T) {
	for name, silence := range map[string]func(*pair){
		"no answer": func(p *pair) { p.answer = lose },
		"no master": func(p *pair) { p.brokers[1].BrokerAddrs = map[int64]string{2: p.b.b.o.Address} },
		"deposed":   func(p *pair) { p.b.follow() },
		"an earlier release": func(p *pair) {
			p.answer = func(f *wire.Frame) *wire.Frame {
				return new(wire.NewResponse(&f.Head, wire.CodeRequestCodeNotSupported, nil, nil))
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			p := newPair(t)
			p.send("a2", 10*time.Second)
			p.send("a3", 55*time.Second)
			silence(p)
			p.wantAtA("a3")
		})
	}
}

func TestTopicOnOneBrokerGroupAsksNoMaster(t *testing.T) {
	p := newPair(t)
	p.brokers = p.brokers[:1]
	p.send("a2", time.Second)
	p.wantAtA("")
	if p.questions != 0 {
		t.Errorf("b got %d questions", p.questions)
	}
}

func TestQueryWithoutAMemberOnlyTakesAStartOver(t *testing.T) {
	p, k := newPair(t), metadata.OffsetKey{Group: "G", Topic: "T"}
	ask := func() (start int64) {
		query := p.beginQuery()
		p.exchange()
		p.a.want(query(), wire.CodeQueryNotFound, "")
		return p.a.b.metadata.StartOf(k, 0)
	}
	if start := ask(); start != metadata.NoOffset {
		t.Fatalf("a query has fixed the start %d of a group that has never run", start)
	}
	p.b.join(2, "*")
	p.send("a2", time.Second)
	if start := ask(); start != 1 {
		t.Errorf("the start is %d, want 1", start)
	}
}

func TestPullBeforeTheHeartbeatWaitsForTheStart(t *testing.T) {
	p := newPair(t)
	p.b.join(2, "*")
	p.send("a2", time.Second)
	pull := p.begin(wire.ReqPull, &wire.PullRequest{ConsumerGroup: "G", Topic: "T", QueueOffset: 2, CommitOffset: -1, MaxMsgNums: 32,
		SysFlag: wire.PullSubscription, Subscription: "*", SubVersion: 1}, nil)
	p.exchange()
	(&stockMember{h: p.a}).wantMove(pull(), 1)
}

func TestFailoverKeepsNothingOfAnOpenStart(t *testing.T) {
	p := newPair(t)
	p.b.join(2, "*")
	p.send("a2", time.Second)
	p.answer = lose
	p.beginHeartbeat()
	p.exchange()
	p.a.b.SessionDown(p.a.now, 2, "closed")
	p.a.b.SessionUp(p.a.now, 2, node.Peer{Link: wire.Remoting})
	p.a.failOver()
	p.answer = nil
	p.pass(time.Second)
	p.wantAtA("a2")
}

func TestDeletedGroupTakesNoOldStartOver(t *testing.T) {
	p := newPair(t)
	p.b.join(2, "*")
	p.wantAtA("")
	p.send("a2", time.Second)
	p.a.ok(p.a.call(wire.ReqDeleteGroup, &wire.DeleteGroupRequest{GroupName: "G", CleanOffset: true}, nil))
	p.send("a3", time.Second)
	p.wantAtA("a3")
}

func TestMasterThatGainsATopicTakesOverTheStartsOfStoppedGroups(t *testing.T) {
	p := newPair(t)
	p.a.ok(p.a.call(wire.ReqDeleteTopicInBroker, &wire.TopicRequest{Topic: "T"}, nil))
	p.b.join(2, "*").leave()
	p.answer = lose
	p.a.topic("T", 1)
	p.send("a2", 5*time.Second)
	p.answer = nil
	p.pass(5 * time.Minute)
	p.answer = lose
	p.wantAtA("a2")
}

func TestRunningBroadcasterGetsWhatWasSentSinceItsOwnStart(t *testing.T) {
	for name, c := range map[string]struct {
		atB  node.SessionID // names the member there
		asks []int32
		want string
	}{
		"it runs at b":           {2, []int32{wire.ReqGetMaxOffset}, "a4 a5"},
		"another member does":    {3, []int32{wire.ReqGetMaxOffset}, ""},
		"it has its own offset":  {2, nil, ""},
		"it has sought that end": {2, []int32{wire.ReqGetMinOffset, wire.ReqGetMaxOffset}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			p := newPair(t)
			p.send("a2 a3", time.Second)
			there := p.b.join(c.atB, "*", broadcasts)
			p.send("a4 a5", 30*time.Second)
			p.b.ok(there.beat())
			m := p.a.join(2, "*", broadcasts)
			p.wantBroadcast(m, c.want, c.asks...)
			m.ask(wire.ReqGetMaxOffset) // as an application that watches its lag
			m.read("")
		})
	}
}

func TestBroadcasterThatTakesAQueueLateGetsWhatWasSentSinceItsHeartbeat(t *testing.T) {
	p := newPair(t)
	m := p.a.join(2, "*", broadcasts)
	p.send("a2 a3 a4 a5", 30*time.Second)
	p.wantBroadcast(m, "a2 a3 a4 a5", wire.ReqGetMaxOffset)
}

func TestBroadcasterThatReconnectsBeforeItsFirstPullIsSentBack(t *testing.T) {
	for _, closed := range []bool{false, true} {
		p := newPair(t)
		there := p.b.join(2, "*", broadcasts)
		p.send("a2 a3 a4 a5", 30*time.Second)
		p.b.ok(there.beat())
		first := p.a.join(3, "*", broadcasts)
		first.leave()
		first.id = there.id
		p.a.ok(first.beat())
		first.ask(wire.ReqGetMaxOffset)
		if closed {
			p.a.b.SessionDown(p.a.now, first.session, "closed")
		}
		p.wantBroadcast(p.a.join(2, "*", broadcasts), "a2 a3 a4 a5")
	}
}

// wantBroadcast lets a broadcaster at a ask some questions, and begin at offset 5.
func (p *pair) wantBroadcast(m *stockMember, want string, asks ...int32) {
	p.a.t.Helper()
	m.ask(asks...)
	pull := p.begin(wire.ReqPull, &wire.PullRequest{ConsumerGroup: "G", Topic: "T", QueueOffset: 5, MaxMsgNums: 32, SubVersion: 1}, nil)
	p.passBriefly(time.Second)
	m.offset = pull().PullOK.NextBeginOffset
	m.read(want)
}
