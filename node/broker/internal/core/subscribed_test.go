package core

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"lockstep/internal/event"
	"lockstep/node"
	"lockstep/node/broker/internal/metadata"
	"lockstep/node/wire"
)

// stockMember is a consumer of queue 0 of topic T in group G, which acts as Java's does.
type stockMember struct {
	h       *bench
	session node.SessionID
	id      string
	data    wire.ConsumerData
	offset  int64
	via     node.SessionID // of a former master that forwards all but its heartbeats, or 0
	client  *wire.Client   // whose name its requests have, or nil
}

// request is the frame that the master gets, and its connection.
func (m *stockMember) request(code int32, header any) (node.SessionID, wire.Frame) {
	f := m.h.request(code, header, nil)
	if m.client != nil {
		m.client.Announce(&f.Head)
	}
	if m.via == 0 {
		return m.session, f
	}
	return m.via, *m.h.b.members.NameMember(m.session, &f)
}

func (m *stockMember) call(code int32, header any) *wire.Frame {
	s, f := m.request(code, header)
	m.h.put(s, f)
	m.h.run()
	return m.h.answer(s, f.Head.Opaque)
}

// join sends the first heartbeat of a push consumer. An expression with a space is SQL92.
func (h *bench) join(s node.SessionID, expression string, tune ...func(*wire.ConsumerData)) *stockMember {
	h.t.Helper()
	m := &stockMember{h: h, session: s, id: fmt.Sprint("member-", s)}
	m.data = wire.ConsumerData{GroupName: "G", ConsumeType: wire.ConsumePassively, MessageModel: wire.ModelClustering, ConsumeFromWhere: wire.ConsumeFromLast}
	for _, f := range tune {
		f(&m.data)
	}
	m.subscribe(expression)
	return m
}

func broadcasts(d *wire.ConsumerData) { d.MessageModel = wire.ModelBroadcasting }

func (m *stockMember) subscribe(expression string) {
	m.h.t.Helper()
	m.data.Subscriptions = []wire.SubscriptionData{sub("T", expression, 1)}
	if strings.Contains(expression, " ") {
		m.data.Subscriptions[0] = wire.SubscriptionData{Topic: "T", SubString: expression, ExpressionType: wire.ExpressionSQL92, SubVersion: 1}
	}
	m.h.ok(m.beat())
}

func (m *stockMember) beat() *wire.Frame {
	return m.h.callOn(m.session, wire.ReqHeartbeat, nil, wire.MarshalBody(wire.HeartbeatData{ClientID: m.id, ConsumerDataSet: []wire.ConsumerData{m.data}}))
}

func (m *stockMember) leave() {
	m.h.ok(m.h.callOn(m.session, wire.ReqUnregisterClient, &wire.UnregisterClientRequest{ClientID: m.id, ConsumerGroup: "G"}, nil))
}

func (m *stockMember) lock() {
	lock := wire.LockBatchRequest{ConsumerGroup: "G", ClientID: m.id, Queues: []wire.MessageQueue{{Topic: "T", BrokerName: "broker-a"}}}
	m.h.ok(m.h.callOn(m.session, wire.ReqLockBatch, nil, wire.MarshalBody(lock)))
}

// query returns metadata.NoOffset for "not found".
func (m *stockMember) query() int64 {
	m.h.t.Helper()
	f := m.call(wire.ReqQueryConsumerOffset, &wire.QueryOffsetRequest{ConsumerGroup: "G", Topic: "T"})
	if f.Head.Code == wire.CodeQueryNotFound {
		return metadata.NoOffset
	}
	var answer wire.OffsetResponse
	if err := m.h.ok(f).Header(&answer); err != nil {
		m.h.t.Fatal(err)
	}
	return answer.Offset
}

func (m *stockMember) wantQuery(want int64) {
	m.h.t.Helper()
	if got := m.query(); got != want {
		m.h.t.Fatalf("the offset query answers %d, want %d", got, want)
	}
}

func (m *stockMember) pull(offset, progress int64) *wire.Frame {
	r := &wire.PullRequest{ConsumerGroup: "G", Topic: "T", QueueOffset: offset, CommitOffset: progress, MaxMsgNums: 32, SubVersion: 1}
	if progress > 0 {
		r.SysFlag = wire.PullCommitOffset
	}
	if m.data.ConsumeType == wire.ConsumeActively {
		r.SysFlag, r.Subscription, r.SubVersion, r.CommitOffset = wire.PullSubscription, "*", 0, 0
	}
	return m.call(wire.ReqPull, r)
}

func (m *stockMember) commit(offset int64) {
	m.h.put(m.request(wire.ReqUpdateConsumerOffset, &wire.UpdateOffsetRequest{ConsumerGroup: "G", Topic: "T", CommitOffset: offset}))
	m.h.run()
}

// gain takes the queue, and reads it to its end.
func (m *stockMember) gain(want string) {
	m.h.t.Helper()
	m.offset = m.query()
	m.read(want)
}

func (m *stockMember) read(want string) {
	m.h.t.Helper()
	var got []string
	for range 20 {
		f := m.pull(m.offset, m.offset)
		if f.Head.Code == wire.CodePullNotFound {
			break
		}
		if f.Head.Code != wire.CodePullRetryImmediately {
			got = append(got, bodies(m.h.t, m.h.ok(f))...)
		}
		m.offset = f.PullOK.NextBeginOffset
	}
	if strings.Join(got, " ") != want {
		m.h.t.Fatalf("%s gets %q, want %q", m.id, got, want)
	}
}

func (m *stockMember) wantMove(f *wire.Frame, to int64) {
	m.h.t.Helper()
	m.h.want(f, wire.CodePullOffsetMoved, "")
	if f.PullOK.NextBeginOffset != to {
		m.h.t.Fatalf("%s is moved to %d, want %d", m.id, f.PullOK.NextBeginOffset, to)
	}
}

// sendTagged sends messages whose tag is their first letter.
func (h *bench) sendTagged(bodies string) {
	h.t.Helper()
	for body := range strings.FieldsSeq(bodies) {
		h.ok(h.sendWith(body, "TAGS", body[:1]))
	}
}

// failOver leaves a master that knows only the log.
func (h *bench) failOver() {
	h.t.Helper()
	h.pass(h.b.o.CommitOffsetInterval)
	h.sameMeta()
	h.follow()
	h.lead()
	h.raiseLevel()
}

// newAgedBench has three messages in T, which are not young.
func newAgedBench(t *testing.T) *bench {
	o := benchOptions()
	o.YoungTopicBytes = 1
	h := newPendingBench(t, o)
	h.sendTagged("a1 a2 a3")
	return h
}

func TestStartOutlastsAStopAndAFailover(t *testing.T) {
	h := newAgedBench(t)
	h.join(2, "*").leave()
	h.sendTagged("a4")
	h.failOver()
	if rows := h.b.metadata.CommittedRows(); len(rows) != 0 {
		t.Errorf("a group that has never committed has offsets, and so a lag: %v", rows)
	}
	tool := &wire.QueryOffsetRequest{ConsumerGroup: "G", Topic: "T", KeepUnset: true}
	h.want(h.call(wire.ReqQueryConsumerOffset, tool, nil), wire.CodeQueryNotFound, "")
	h.join(3, "*").gain("a4")
	h.failOver()
	if sub := h.b.metadata.Subscription(metadata.OffsetKey{Group: "G", Topic: "T"}); len(sub.Queues) != 0 {
		t.Errorf("the start outlasts the first commit: %+v", sub.Queues)
	}
}

func TestWhoIsToldTheStart(t *testing.T) {
	for name, tune := range map[string]func(*wire.ConsumerData){
		"pull consumer":    polls,
		"broadcaster":      broadcasts,
		"from the first":   func(d *wire.ConsumerData) { d.ConsumeFromWhere = wire.ConsumeFromFirst },
		"from a timestamp": func(d *wire.ConsumerData) { d.ConsumeFromWhere = wire.ConsumeFromTime },
	} {
		t.Run(name, func(t *testing.T) { newAgedBench(t).join(2, "*", tune).wantQuery(metadata.NoOffset) })
	}
	h := newAgedBench(t)
	h.join(2, "*").wantQuery(3)
	h.join(3, "*", func(d *wire.ConsumerData) { d.ConsumeFromWhere = wire.ConsumeFromFirst }).wantQuery(metadata.NoOffset)
}

func TestQueueThatWasYoungAtTheStartBeginsAtItsFirstMessage(t *testing.T) {
	o := benchOptions()
	o.YoungTopicBytes = 8 << 10
	h := newPendingBench(t, o)
	h.topic("Other", 1)
	age := func() { h.ok(h.send("Other", 0, "", strings.Repeat("x", 16<<10))) }
	age()
	h.sendTagged("a1")
	m := h.join(2, "*")
	age()
	m.gain("a1")
}

func TestTopicThatIsCreatedLaterBeginsAtItsFirstMessage(t *testing.T) {
	h := newAgedBench(t)
	m := h.join(2, "*")
	h.ok(h.call(wire.ReqDeleteTopicInBroker, &wire.TopicRequest{Topic: "T"}, nil))
	h.ok(m.beat())
	h.topic("T", 1)
	h.sendTagged("a4 a5")
	m.gain("a4 a5")
}

func TestStartIsStoredOnceTheGroupCanWrite(t *testing.T) {
	h := newAgedBench(t)
	h.b.o.MinInSyncReplicas = 2
	m := h.join(2, "*")
	m.wantQuery(3)
	m.leave()
	h.b.o.MinInSyncReplicas = 1
	h.run()
	h.sendTagged("a4")
	h.failOver()
	h.join(3, "*").wantQuery(3)
}

func TestNewMasterFixesTheStartOfItsMembers(t *testing.T) {
	h := newAgedBench(t)
	h.follow()
	m := h.join(2, "*")
	h.lead()
	h.sendTagged("a4")
	m.gain("a4")
}

func TestHeartbeatThatFixesAStartWaitsForItsRecord(t *testing.T) {
	h := newPendingBench(t, benchOptions())
	body := wire.HeartbeatData{ClientID: "c", ConsumerDataSet: []wire.ConsumerData{{GroupName: "G", Subscriptions: []wire.SubscriptionData{sub("T", "a", 1)}}}}
	h.stuck = true
	f := h.request(wire.ReqHeartbeat, nil, wire.MarshalBody(body))
	h.put(2, f)
	h.run()
	if answer := h.answer(2, f.Head.Opaque); answer != nil {
		t.Fatalf("answered with %+v", answer.Head)
	}
	h.unstick()
	if got := extInt(t, h.ok(h.answer(2, f.Head.Opaque)), "IS_SUB_CHANGE"); got != "true" {
		t.Errorf("IS_SUB_CHANGE = %s, want true", got)
	}
}

func TestFullTableStopsNoGroup(t *testing.T) {
	h := newAgedBench(t)
	h.b.o.MaxOffsetRows = 1
	h.ok(h.heartbeat(3, "other", "other", sub("T", "*", 1)))
	m := h.join(2, "*")
	m.wantQuery(metadata.NoOffset)
	m.offset = 2
	m.read("a3")
}

func TestDeletedGroupStartsAfresh(t *testing.T) {
	h := newAgedBench(t)
	h.join(2, "*").leave()
	h.sendTagged("a4")
	h.ok(h.call(wire.ReqDeleteGroup, &wire.DeleteGroupRequest{GroupName: "G"}, nil))
	h.join(2, "*").wantQuery(4)
}

func TestWhatOldMembersHavePassedReachesTheNewOnes(t *testing.T) {
	for _, c := range []struct{ old, wide string }{
		{"a", "a||b"},
		{"a", "*"},
		{"a", "b"},
		{"a", "TAGS IN ('a', 'b')"},
		{"TAGS = 'a'", "a||b"},
		{"TAGS = 'a'", "TAGS <> 'c'"},
	} {
		for _, cold := range []bool{false, true} {
			h := newPendingBench(t, benchOptions())
			old, wide := h.join(2, c.old), h.join(3, c.wide)
			h.sendTagged("a1 b2 a3")
			old.gain("a1 a3")
			h.failOver()
			if cold {
				h.cool()
			}
			wide.gain("b2")
			h.sendTagged("b4 a5")
			old.gain("a5")
			wide.gain("b4")
			old.gain("")
			wide.gain("")
		}
	}
}

func TestOldMemberRepeatsNothingAfterAnInterruptedReplay(t *testing.T) {
	h := newPendingBench(t, benchOptions())
	old, wide := h.join(2, "a"), h.join(3, "a||b")
	h.sendTagged("a1")
	old.gain("a1")
	wide.gain("")
	h.sendTagged("b2 a3")
	old.read("a3")
	h.ok(wide.pull(wide.query(), 1))
	h.failOver()
	old.gain("")
	wide.gain("b2")
}

func TestMemberThatAsksOnAnotherConnectionMissesNothing(t *testing.T) {
	h := newPendingBench(t, benchOptions())
	old, wide := h.join(2, "a"), h.join(3, "a||b")
	h.sendTagged("a1 b2 a3")
	old.gain("a1 a3")
	vip := &stockMember{h: h, session: 4}
	old.offset, wide.offset = vip.query(), vip.query()
	old.read("")
	wide.read("b2")
}

func TestOrderlyMemberStartsAgainAtTheFirstMissedMessage(t *testing.T) {
	h := newPendingBench(t, benchOptions())
	old, wide := h.join(2, "a"), h.join(3, "a||b")
	h.sendTagged("a1 b2 a3 b4 a5")
	old.gain("a1 a3 a5")
	wide.lock()
	wide.gain("b2 a3 b4 a5")
}

func TestAnAddedFilterBeginsAtADroppedOneOnlyForItsTags(t *testing.T) {
	for added, want := range map[string]string{"a||c": "c6", "b||c": "b2 c3 b5 c6", "TAGS IN ('c')": "c3 c6"} {
		t.Run(added, func(t *testing.T) {
			h := newPendingBench(t, benchOptions())
			h.join(2, "a||b").leave()
			narrow := h.join(3, "a")
			h.sendTagged("a1 b2 c3 a4 b5")
			narrow.gain("a1 a4")
			narrow.leave()
			next := h.join(4, added)
			h.sendTagged("c6")
			next.gain(want)
		})
	}
}

func TestMemberThatAddsATagWhileItHoldsAQueueGoesBack(t *testing.T) {
	h := newPendingBench(t, benchOptions())
	m := h.join(2, "a")
	h.join(3, "a||b")
	h.sendTagged("a1 b2 a3")
	m.gain("a1 a3")
	h.failOver()
	m.subscribe("a||b")
	m.wantMove(m.pull(3, 3), 0)
	m.gain("b2")
	m.subscribe("a")
	h.sendTagged("a4")
	m.read("a4")
}

func TestFilterChangeThatTheMasterHasNotSeenSkipsNothing(t *testing.T) {
	for name, hide := range map[string]func(h *bench, other *stockMember){
		"another member gains the queue": func(_ *bench, other *stockMember) { other.pull(other.query(), 0) },
		"many members gain it": func(h *bench, _ *stockMember) {
			for s := range node.SessionID(metadata.MaxReaders) {
				h.join(4+s, "a||b").pull(0, 0)
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			h := newPendingBench(t, benchOptions())
			m, other := h.join(2, "a"), h.join(3, "a||b")
			h.sendTagged("a1 b2 a3")
			m.gain("a1 a3")
			hide(h, other)
			m.subscribe("a||b")
			m.commit(3)
			m.wantMove(m.pull(3, 3), 0)
			m.gain("b2")
		})
	}
}

func TestMemberThatReturnsToItsFilterGoesBack(t *testing.T) {
	h := newPendingBench(t, benchOptions())
	m := h.join(2, "a||b")
	h.join(3, "a")
	m.gain("")
	h.failOver()
	h.sendTagged("a1 b2 a3")
	m.subscribe("a") // It reads the three at another broker.
	m.subscribe("a||b")
	m.wantMove(m.pull(3, 3), 0)
}

func TestMembersThatKeepTheirFiltersAreNotMoved(t *testing.T) {
	h := newPendingBench(t, benchOptions())
	old := h.join(2, "a")
	h.sendTagged("a1 b2 a3")
	h.ok(old.pull(0, 0))
	other := h.join(3, "b")
	h.ok(other.pull(other.query(), 0))
	for range 2 { // Both have fetched messages, and finished none.
		h.want(old.pull(3, 0), wire.CodePullNotFound, "")
		h.want(other.pull(3, 0), wire.CodePullNotFound, "")
		h.failOver()
		old.session, other.session = old.session+2, other.session+2
		h.ok(old.beat())
		h.want(other.pull(3, 0), wire.CodePullNotFound, "") // before its heartbeat
		h.ok(other.beat())
	}
}

func TestMemberIsMovedOnceAlsoIfNothingCanBeStored(t *testing.T) {
	for name, hinder := range map[string]func(*Options){
		"the group cannot write": func(o *Options) { o.MinInSyncReplicas = 2 },
		"the table is full":      func(o *Options) { o.MaxOffsetRows = 1 },
	} {
		t.Run(name, func(t *testing.T) {
			h := newPendingBench(t, benchOptions())
			m := h.join(2, "a")
			h.join(3, "a||b")
			h.sendTagged("a1 b2 a3")
			m.gain("a1 a3")
			hinder(&h.b.o)
			m.subscribe("a||b||c")
			m.wantMove(m.pull(3, 3), 0)
			h.ok(m.pull(0, 0))
			h.want(m.pull(3, 0), wire.CodePullNotFound, "")
		})
	}
}

func TestLitePullMemberThatSeeksKeepsItsPositionAndItsMark(t *testing.T) {
	h := newPendingBench(t, benchOptions())
	old := h.join(2, "a")
	m := h.join(3, "a||b", func(d *wire.ConsumerData) { d.ConsumeType = wire.ConsumeActively })
	h.sendTagged("a1 b2 a3 b4")
	old.gain("a1 a3")
	h.ok(m.pull(3, 0))
	m.commit(4)
	m.wantQuery(0)
}

func TestFilterIsForgottenAfterTenMinutesInWhichMembersRun(t *testing.T) {
	for _, c := range []struct {
		name    string
		running int // minutes
		want    string
	}{{"nine minutes", 9, "b2"}, {"eleven minutes", 11, ""}} {
		t.Run(c.name, func(t *testing.T) {
			h := newPendingBench(t, benchOptions())
			old := h.join(2, "a")
			h.join(3, "a||b").leave()
			h.sendTagged("a1 b2")
			old.gain("a1")
			h.ok(old.beat())
			old.leave()
			h.pass(time.Hour)
			for range c.running {
				h.ok(old.beat())
				h.pass(time.Minute)
			}
			h.ok(old.beat())
			h.join(3, "a||b").gain(c.want)
			lines := h.logged(event.FilterForgotten)
			if named := len(lines) == 1 && strings.Contains(lines[0], "a||b"); named != (c.want == "") {
				t.Errorf("the broker logs %q", lines)
			}
		})
	}
}

func TestFilterThatAWiderOneReplacesIsForgottenSilently(t *testing.T) {
	h := newPendingBench(t, benchOptions())
	h.join(2, "a").leave()
	wide := h.join(3, "a||b")
	h.sendTagged("a1 b2")
	wide.gain("a1 b2")
	for range 12 {
		h.ok(wide.beat())
		h.pass(time.Minute)
	}
	if h.b.metadata.Subscription(metadata.OffsetKey{Group: "G", Topic: "T"}).Differs() {
		t.Fatal("the group still has both filters")
	}
	if lines := h.logged(event.FilterForgotten); len(lines) > 0 {
		t.Errorf("the broker logs %q", lines)
	}
}

func TestResetGivesUpMissedMessages(t *testing.T) {
	h := newPendingBench(t, benchOptions())
	old, wide := h.join(2, "a"), h.join(3, "a||b")
	h.sendTagged("a1 b2 a3")
	old.gain("a1 a3")
	h.ok(h.call(wire.ReqResetOffset, &wire.ResetOffsetRequest{Group: "G", Topic: "T", Timestamp: -1, Force: true}, nil))
	h.sendTagged("b4")
	old.gain("")
	wide.gain("b4")
}

func TestToolThatCommitsAnEarlierOffsetRewindsEveryFilter(t *testing.T) {
	h := newPendingBench(t, benchOptions())
	h.join(2, "a")
	wide := h.join(3, "a||b")
	h.sendTagged("a1 b2 a3")
	wide.gain("a1 b2 a3")
	h.commit("G", "T", 0, 1)
	h.run()
	wide.gain("b2 a3")
}

func TestFilterThatNoMemberHasMakesRoomForANewOne(t *testing.T) {
	h := newPendingBench(t, benchOptions())
	old, changing := h.join(2, "a"), h.join(3, "a")
	for i := range 2 * metadata.MaxFilters {
		h.pass(time.Second)
		changing.subscribe("a||tag" + strconv.Itoa(i))
	}
	changing.subscribe("a||b")
	h.sendTagged("a1 b2")
	old.gain("a1")
	h.failOver()
	changing.gain("b2")
}

// joinPods fills the group's list with filters that have the tag a, and a tag of their own.
func (h *bench) joinPods() (pods []*stockMember) {
	for i := range node.SessionID(metadata.MaxFilters) {
		h.b.SessionUp(h.now, 100+i, node.Peer{Addr: fmt.Sprint("10.0.2.1:", 40000+i), Local: h.b.o.Address})
		pods = append(pods, h.join(100+i, fmt.Sprint("a||pod", i)))
	}
	return pods
}

func TestReplacedPodLeavesItsProgress(t *testing.T) {
	h := newPendingBench(t, benchOptions())
	pods := h.joinPods()
	h.sendTagged("a1 a2")
	pods[0].gain("a1 a2")
	pods[0].leave()
	h.pass(time.Second)
	next := h.join(2, "a||b")
	h.sendTagged("b3")
	pods[1].gain("")
	h.failOver()
	next.gain("b3")
}

func TestNewMasterEvictsNoFilterWhoseMemberMayReturn(t *testing.T) {
	h := newPendingBench(t, benchOptions())
	late := h.join(2, "a||b")
	pods := h.joinPods()
	h.sendTagged("a1 b2")
	pods[0].gain("a1")
	late.leave() // as if it had lost its connection
	h.failOver()
	h.pass(30 * time.Second)
	h.join(3, "a||c")
	h.ok(late.beat())
	late.gain("b2")
}

// runJob reads one new message under an SQL92 filter that changes with each run, and returns where it has begun.
func (h *bench) runJob(run int) (begin int64) {
	h.sendTagged(fmt.Sprint("a", run))
	job := h.join(9, fmt.Sprintf("TAGS IN ('a', 'run%d')", run))
	begin = job.query()
	job.gain(fmt.Sprint("a", run))
	job.leave()
	h.pass(time.Second)
	return begin
}

func TestAddedSelectorGoesBackThreeFilters(t *testing.T) {
	h := newPendingBench(t, benchOptions())
	for run := range 2 * metadata.MaxFilters {
		if begin := h.runJob(run); begin < int64(run-2) {
			t.Fatalf("run %d begins at %d, want %d", run, begin, run-2)
		}
	}
}

func TestAddedSelectorGetsWhatARecentFilterHasMissed(t *testing.T) {
	for name, end := range map[string]func(*bench, *stockMember){
		"its member runs":        func(*bench, *stockMember) {},
		"its member has stopped": func(_ *bench, m *stockMember) { m.leave() },
		"only the log knows its member": func(h *bench, m *stockMember) {
			m.leave()
			h.failOver()
			h.pass(time.Minute)
		},
	} {
		t.Run(name, func(t *testing.T) {
			h := newPendingBench(t, benchOptions())
			old := h.join(2, "TAGS = 'b'")
			h.sendTagged("b0")
			for run := range 5 {
				h.runJob(run)
			}
			end(h, old)
			h.pass(time.Second)
			h.join(3, "TAGS IN ('b', 'c')").gain("b0")
		})
	}
}

func TestComingReplayIsNamed(t *testing.T) {
	h := newPendingBench(t, benchOptions())
	named := func() bool {
		const notice = `group G has read 3 messages of topic T without its filter "a||b"`
		return slices.ContainsFunc(h.doctor().Warnings, func(w string) bool { return strings.HasPrefix(w, notice) })
	}
	old, wide := h.join(2, "a"), h.join(3, "b||a")
	h.sendTagged("a1 b2 a3")
	old.gain("a1 a3")
	if !named() {
		t.Errorf("doctor says %q", h.doctor().Warnings)
	}
	wide.gain("b2")
	if named() {
		t.Error("the notice outlasts the replay")
	}
}

// asGo sends a request as RocketMQ's Go client.
func (h *bench) asGo(s node.SessionID, f wire.Frame) *wire.Frame {
	f.Head.Language, f.Head.Version = wire.LanguageGo, wire.VersionGoClient
	h.put(s, f)
	h.run()
	return h.answer(s, f.Head.Opaque)
}

func (h *bench) pullAsGo(s node.SessionID, offset, progress int64) *wire.Frame {
	pull := &wire.PullRequest{ConsumerGroup: "G", Topic: "T", QueueOffset: offset, CommitOffset: progress, MaxMsgNums: 1, SubVersion: 1}
	return h.asGo(s, h.request(wire.ReqPull, pull, nil))
}

func TestGoConsumerThatForgetsItsOffsetInARebalanceStays(t *testing.T) {
	h := newAgedBench(t)
	m := h.join(2, "*")
	h.sendTagged("a4 a5 a6")
	m.commit(4)
	h.ok(h.pullAsGo(2, 4, 4))
	h.ok(h.pullAsGo(2, 5, -1))
	h.join(3, "*")
	h.ok(h.pullAsGo(3, 5, -1)) // as after a restart of the broker
}

func TestConsumerThatHasMissedItsOffsetGoesBack(t *testing.T) {
	h := newAgedBench(t)
	m := h.join(2, "*")
	h.sendTagged("a4 a5")
	m.wantMove(m.pull(5, -1), 3) // to the start
	h.ok(m.pull(4, 4))
	m.wantMove(m.pull(5, -1), 4)
	m.wantMove(m.pull(5, -1), 4) // The first answer may be lost.
	h.ok(m.pull(4, -1))
	h.want(m.pull(5, -1), wire.CodePullNotFound, "") // It has not finished a message yet.
}

func TestPullOfAnEarlierTurnDoesNotHideAMissedOffset(t *testing.T) {
	for code, header := range map[int32]any{
		wire.ReqGetMaxOffset: &wire.QueueOffsetRequest{Topic: "T"},
		wire.ReqSearchOffset: &wire.SearchOffsetRequest{Topic: "T"},
	} {
		h := newPendingBench(t, benchOptions())
		m := h.join(2, "*")
		h.sendTagged("a1")
		m.commit(1)
		m.client = wire.LaterCPP
		h.sendTagged("a2 a3")
		h.ok(m.pull(1, -1))
		h.ok(m.call(code, header))
		m.wantMove(m.pull(3, -1), 1)
	}
}

func TestSlaveMovesAConsumerThatHasMissedItsOffset(t *testing.T) {
	h := newAgedBench(t)
	h.b.o.SlaveReadEnable = true
	h.commit("G", "T", 0, 1)
	h.pass(h.b.o.CommitOffsetInterval)
	h.follow()
	m := h.join(2, "*")
	m.wantMove(m.pull(3, -1), 1)
	m.wantMove(m.pull(9, -1), 1) // The slave may lag, and the client would take 9 for its progress after an empty answer.
	h.ok(m.pull(1, -1))
	h.want(m.pull(3, -1), wire.CodePullNotFound, "")
	h.ok(h.join(3, "*").pull(2, 2))
	h.ok(h.join(4, "*").pull(0, -1)) // Nobody is moved forward.
	h.ok(h.join(5, "*", broadcasts).pull(2, -1))
}

func TestSlaveThatIsNotCurrentRefusesAConsumerWithoutAnOffset(t *testing.T) {
	h := newAgedBench(t)
	h.b.o.SlaveReadEnable = true
	h.follow()
	m := h.join(2, "*")
	h.want(m.pull(3, -1), wire.CodeSystemError, "may not have begun at its group's offset")
	h.ok(m.pull(2, 2))
	h.ok(h.join(3, "*", broadcasts).pull(2, -1))
}

func TestMasterWithoutALeaseMovesNobody(t *testing.T) {
	o := benchOptions()
	o.WriteLease = LeaseRequired // No controller grants one.
	h := newBench(t, o)
	h.b.metadata.CreateTopics(h.now, metadata.NewTopic("T", 1, wire.PermRead))
	m := h.join(2, "*", broadcasts)
	f := m.pull(9, 0)
	h.want(f, wire.CodePullNotFound, "")
	if f.PullOK.NextBeginOffset != 9 {
		t.Errorf("the consumer goes on at %d, want 9", f.PullOK.NextBeginOffset)
	}
}

func withTags(expression string) func(*wire.PopRequest) {
	return func(r *wire.PopRequest) { r.Exp = expression }
}

func (h *bench) popAndAck(want, expression string) {
	h.t.Helper()
	for _, m := range h.wantPop(want, withTags(expression)) {
		h.ok(h.ack(m))
	}
}

func TestPopGetsWhatAnotherFilterHasPassed(t *testing.T) {
	for _, cold := range []bool{false, true} {
		h := newPendingBench(t, benchOptions())
		h.popAndAck("", "a||b")
		h.sendTagged("a1 b2 a3 c4 b5")
		if cold {
			h.cool()
		}
		h.popAndAck("a1/1 a3/1", "a")
		h.failOver()
		h.sendTagged("b6")
		h.popAndAck("", "a")
		if cold {
			h.cool()
		}
		h.ok(h.ack(h.wantPop("b2/1", withTags("a||b"), atMost(1))[0]))
		h.failOver()
		h.popAndAck("b5/1 b6/1", "a||b")
		h.popAndAck("", "a||b")
		h.wantCommitted(6)
	}
}

func TestAddedTagBeginsAtTheCursorOfAPoppedQueue(t *testing.T) {
	h := newPendingBench(t, benchOptions())
	h.tuneGroup(func(c *wire.SubscriptionGroupConfig) { c.ConsumeMessageOrderly = true })
	h.popAndAck("", "b")
	h.pass(2 * time.Minute)
	h.sendTagged("b1 a2")
	h.popAndAck("a2/1", "a")
	h.sendTagged("c3")
	h.popAndAck("c3/1", "a||c")
}

// giveBack does what a proxy does with a message that its client has not got.
func (h *bench) giveBack(m popped) {
	back := m.handle.Change("G", "T", 0)
	back.Suspend = true
	h.ok(h.call(wire.ReqChangeInvisible, back, nil))
}

func TestMessageThatIsGivenBackIsFilteredAgain(t *testing.T) {
	for _, cold := range []bool{false, true} {
		h := newPendingBench(t, benchOptions())
		h.popAndAck("", "a")
		h.sendTagged("c1 a2 c3 a4")
		got := h.wantPop("c1/1 a2/1 c3/1 a4/1", withTags("a||c"))
		h.giveBack(got[0])
		h.giveBack(got[1])
		h.ok(h.change(got[2], 0))
		h.ok(h.ack(got[3]))
		if cold {
			h.cool()
		}
		h.popAndAck("a2/1 c3/2", "a")
		h.failOver()
		h.popAndAck("", "a")
		h.wantCommitted(4)
		h.ok(h.ack(h.wantPop("c1/1", withTags("a||c"), atMost(1))[0]))
	}
}

func TestFIFOQueueWaitsForTheFilterOfAMessageThatIsGivenBack(t *testing.T) {
	for name, c := range map[string]struct {
		pause        time.Duration
		narrow, wide string
	}{
		"its filter pops in time": {0, "", "c1/1 a2/1"},
		"its filter returns late": {2 * time.Minute, "a2/1", "c1/1 a2/1"},
	} {
		t.Run(name, func(t *testing.T) {
			h := newPendingBench(t, benchOptions())
			h.tuneGroup(func(c *wire.SubscriptionGroupConfig) { c.ConsumeMessageOrderly = true })
			h.popAndAck("", "a")
			h.sendTagged("c1 a2")
			for _, m := range h.wantPop("c1/1 a2/1", withTags("a||c")) {
				h.giveBack(m)
			}
			h.pass(c.pause)
			h.popAndAck(c.narrow, "a")
			h.popAndAck(c.wide, "a||c")
		})
	}
}

func TestWaitingPopsShareMessagesByTheirFilters(t *testing.T) {
	h := newPendingBench(t, benchOptions())
	old := h.startPop(withTags("a"), waitFor(time.Minute))
	wide := h.startPop(withTags("a||b"), waitFor(time.Minute))
	h.sendTagged("b1")
	h.wantPopped(wide(), "b1/1")
	h.sendTagged("b2 a3")
	h.wantPopped(old(), "a3/1")
	h.wantPop("b2/1", withTags("a||b"))
}

func TestFIFOQueueWaitsAMinuteForAnotherFilter(t *testing.T) {
	h := newPendingBench(t, benchOptions())
	h.tuneGroup(func(c *wire.SubscriptionGroupConfig) { c.ConsumeMessageOrderly = true })
	h.popAndAck("", "a||b")
	h.ok(h.call(wire.ReqNotification, popHeader(), nil)) // It names no filter, so nothing waits for "*".
	h.sendTagged("c0 a1 b2 a3")
	h.popAndAck("a1/1", "a")
	h.popAndAck("", "a")
	h.popAndAck("b2/1 a3/1", "a||b")

	h.sendTagged("a4 b5 a6")
	h.popAndAck("a4/1", "a")
	h.pass(59 * time.Second)
	waiting := h.startPop(withTags("a"), waitFor(10*time.Second))
	if f := waiting(); f != nil {
		t.Fatalf("a message overtakes one that another filter selects: %+v", f.Head)
	}
	h.pass(2 * time.Second)
	h.ok(h.ack(h.wantPopped(waiting(), "a6/1")[0]))
	h.failOver()
	h.popAndAck("b5/1 a6/1", "a||b")
}
