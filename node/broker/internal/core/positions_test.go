package core

import (
	"fmt"
	"strconv"
	"testing"
	"time"

	"lockstep/node"
	"lockstep/node/broker/internal/metadata"
	"lockstep/node/wire"
	"lockstep/node/wire/acl"
	"lockstep/storage"
	"lockstep/storage/vfs"
)

func classicBenchOptions(master bool) Options {
	o := benchOptions()
	o.Mode, o.ControllerAddr, o.SlaveReadEnable = ModeClassic, nil, true
	o.BrokerID, o.BrokerRole, o.AllAckInSyncStateSet, o.InSyncReplicas = 0, AsyncMaster, false, 1
	if !master {
		o.BrokerID = 1
	}
	return o
}

// newClassicBench is a master with 10 messages in T, of which G has committed 4.
func newClassicBench(t *testing.T) *bench {
	h := &bench{t: t, fs: vfs.NewMem(vfs.MemOptions{})}
	h.open(classicBenchOptions(true))
	h.pass(time.Second)
	h.topic("T", 1)
	h.sendSome(10)
	h.commit("G", "T", 0, 4)
	h.pass(time.Second)
	return h
}

func (h *bench) sendSome(n int) {
	for range n {
		h.ok(h.send("T", 0, "", "m"))
	}
}

func (h *bench) restartClassic(clean, master bool) {
	h.restart(clean, classicBenchOptions(master))
	h.pass(time.Second)
}

// pushPull is the pull of a push consumer whose route calls the broker a slave. It returns the code and the next offset.
func (h *bench) pushPull(s node.SessionID, group string, offset int64) string {
	p := pullHeader("T", 0, offset, "*")
	p.ConsumerGroup, p.CommitOffset = group, offset
	answer := h.callOn(s, wire.ReqPull, p, nil)
	return fmt.Sprint(answer.Head.Code, " ", answer.PullOK.NextBeginOffset)
}

func (h *bench) commitOneway(s node.SessionID, offset int64) {
	f := h.request(wire.ReqUpdateConsumerOffset, &wire.UpdateOffsetRequest{ConsumerGroup: "G", Topic: "T", CommitOffset: offset}, nil)
	f.Head.Flag |= wire.FlagOneway
	h.put(s, f)
	h.pass(time.Second)
}

// commitAsGo expects to be told that the offset was not taken.
func (h *bench) commitAsGo(offset int64) {
	f := h.request(wire.ReqUpdateConsumerOffset, &wire.UpdateOffsetRequest{ConsumerGroup: "G", Topic: "T", CommitOffset: offset}, nil)
	f.Head.Language, f.Head.Version = wire.LanguageGo, wire.VersionGoClient
	h.put(1, f)
	h.pass(time.Second)
	h.want(h.answer(1, f.Head.Opaque), wire.CodeInvalidParameter, "pull first")
}

func (h *bench) wantStored(want int64) {
	h.t.Helper()
	if got := extInt(h.t, h.ok(h.query("G", "T", 0)), "offset"); got != strconv.FormatInt(want, 10) {
		h.t.Errorf("the group's offset is %s, want %d", got, want)
	}
}

// The queue ended at 10 when the master began to serve, and ends at 20 when a consumer pulls at 15.
func TestAPositionFromALostTailIsMovedBack(t *testing.T) {
	const moved, served = "21 10", "0 20"
	for name, c := range map[string]struct {
		before      func(h *bench)
		group, want string
	}{
		"at once":                     {func(*bench) {}, "G", moved},
		"after its one-way commit":    {func(h *bench) { h.commitOneway(1, 15); h.wantStored(10) }, "G", moved},
		"after a Go client's commit":  {func(h *bench) { h.commitAsGo(15); h.wantStored(10) }, "G", moved},
		"after another member's pull": {func(h *bench) { h.pushPull(2, "G", 4) }, "G", moved},
		"after an offset query":       {func(h *bench) { h.wantStored(4) }, "G", moved},
		"its first commit was lost":   {func(*bench) {}, "young", moved},
		"a slave saw it begin there":  {func(h *bench) { h.readAtSlave(15) }, "G", moved},
		"it came from the old end":    {func(h *bench) { h.pushPull(1, "G", 10) }, "G", served},
		"it has read on at a slave":   {func(h *bench) { h.readAtSlave(10) }, "G", served},
		"a tool has moved it":         {func(h *bench) { h.commit("G", "T", 0, 15) }, "G", served},
		"a new group":                 {func(h *bench) { h.query("new", "T", 0) }, "new", served},
		"five minutes later":          {func(h *bench) { h.pass(5 * time.Minute) }, "G", served},
	} {
		t.Run(name, func(t *testing.T) {
			h := newClassicBench(t)
			h.restartClassic(true, false)
			h.restartClassic(true, true)
			h.sendSome(10)
			c.before(h)
			if got := h.pushPull(1, c.group, 15); got != c.want {
				t.Errorf("the pull gets %s, want %s", got, c.want)
			}
		})
	}
}

// The queue ended at 10 at the promotion and ends at 20. Connection 1 pulls at 15, and G has committed 4.
func TestWhoIsMovedBackAmongThoseThatSendASubscription(t *testing.T) {
	const moved, sentBack, served = "21 4", "20 10", "0 20"
	const push, pull, shares = wire.ConsumePassively, wire.ConsumeActively, wire.ModelClustering
	type beat struct {
		session            node.SessionID
		group, kind, model string
	}
	for name, c := range map[string]struct {
		beats    []beat
		leaves   bool
		seeks    bool
		byHand   bool // the pull has no version of its subscription
		progress int64
		want     string
	}{
		"a push consumer without an offset":   {progress: -1, want: moved},
		"a push consumer at 0":                {beats: []beat{{1, "G", push, shares}}, want: moved},
		"the same beside a pull consumer":     {beats: []beat{{1, "G", push, shares}, {2, "G", pull, shares}}, want: moved},
		"a pull consumer":                     {beats: []beat{{1, "G", pull, shares}}, want: sentBack},
		"the same beside a push consumer":     {beats: []beat{{1, "G", pull, shares}, {2, "G", push, shares}}, want: sentBack},
		"a broadcasting consumer":             {beats: []beat{{1, "G", push, wire.ModelBroadcasting}, {2, "G", push, shares}}, want: sentBack},
		"a pull consumer that seeks":          {beats: []beat{{1, "G", pull, shares}}, seeks: true, want: served},
		"a tool under the group's name":       {beats: []beat{{2, "G", push, shares}}, want: served},
		"a tool that registers as a pusher":   {beats: []beat{{1, "G", push, shares}}, byHand: true, want: sentBack},
		"a client that pushes for another":    {beats: []beat{{1, "other", push, shares}}, want: served},
		"a client that has changed to pulls":  {beats: []beat{{1, "G", push, shares}, {1, "G", pull, shares}}, want: sentBack},
		"a client whose push consumer closed": {beats: []beat{{1, "G", push, shares}, {1, "other", push, shares}}, leaves: true, want: served},
	} {
		t.Run(name, func(t *testing.T) {
			h := newClassicBench(t)
			h.restartClassic(true, false)
			h.restartClassic(true, true)
			h.sendSome(10)
			for _, b := range c.beats {
				consumers := []wire.ConsumerData{{GroupName: b.group, ConsumeType: b.kind, MessageModel: b.model}}
				body := wire.MarshalBody(wire.HeartbeatData{ClientID: fmt.Sprint("c", b.session), ConsumerDataSet: consumers})
				h.ok(h.callOn(b.session, wire.ReqHeartbeat, nil, body))
			}
			if c.leaves {
				h.ok(h.callOn(1, wire.ReqUnregisterClient, &wire.UnregisterClientRequest{ClientID: "c1", ConsumerGroup: "G"}, nil))
			}
			if c.seeks {
				h.ok(h.callOn(1, wire.ReqGetMinOffset, &wire.QueueOffsetRequest{Topic: "T"}, nil))
			}
			p := pullHeader("T", 0, 15, "*")
			p.ConsumerGroup, p.CommitOffset = "G", c.progress
			if !c.byHand {
				p.SubVersion = 1
			}
			answer := h.callOn(1, wire.ReqPull, p, nil)
			if got := fmt.Sprint(answer.Head.Code, " ", answer.PullOK.NextBeginOffset); got != c.want {
				t.Errorf("the pull gets %s, want %s", got, c.want)
			}
		})
	}
}

// readAtSlave gives the master the report of a slave at which G's first read began at an offset.
func (h *bench) readAtSlave(from int64) {
	var slave metadata.Tables
	slave.TakeFirstReads(9)
	slave.NoteRead(metadata.GroupQueue{Group: "G", Topic: "T"}, from)
	if err := h.b.metadata.MergeSlaveCommits(h.now, 9, slave.TakeFirstReads(9)); err != nil {
		h.t.Fatal(err)
	}
}

func TestOnlyACleanStopSparesAMasterTheDoubt(t *testing.T) {
	for clean, want := range map[bool]string{true: "0 20", false: "21 10"} {
		h := newClassicBench(t)
		h.restartClassic(clean, true)
		h.sendSome(10)
		if got := h.pushPull(1, "G", 15); got != want {
			t.Errorf("clean stop %t: the pull gets %s, want %s", clean, got, want)
		}
	}
}

func TestTheFirstMasterOfALogDoubtsNothing(t *testing.T) {
	h := newClassicBench(t)
	h.commitOneway(2, 8)
	h.wantStored(8)
}

func TestAPromotedSlaveHasItsCommits(t *testing.T) {
	for name, c := range map[string]struct {
		clean   bool
		wait    time.Duration
		damaged bool
		want    int64
	}{
		"clean stop":              {true, 0, false, 9},
		"crash after an interval": {false, 6 * time.Second, false, 9},
		"damaged file":            {true, 0, true, 4},
	} {
		t.Run(name, func(t *testing.T) {
			h := newClassicBench(t)
			h.restartClassic(true, false)
			h.commitOneway(1, 9)
			h.pass(c.wait)
			h.end(c.clean)
			if c.damaged {
				if err := vfs.WriteAtomic(h.fs, storage.NameSlaveHint, []byte("damaged")); err != nil {
					t.Fatal(err)
				}
			}
			o := classicBenchOptions(true)
			o.SlaveReadEnable = false
			h.open(o)
			h.pass(10 * time.Second)
			h.wantStored(c.want)
			if exists, err := vfs.Exists(h.fs, storage.NameSlaveHint); exists || err != nil {
				t.Errorf("the master keeps the slave's file (%v)", err)
			}
			h.commit("G", "T", 0, 2)
			h.wantStored(2)
		})
	}
}

func TestAnOldHintUndoesNoLaterChange(t *testing.T) {
	h := newClassicBench(t)
	h.restartClassic(true, false)
	h.commitOneway(1, 9)
	h.restartClassic(true, false)
	h.wantStored(9)
	old, err := vfs.ReadFile(h.fs, storage.NameSlaveHint)
	if err != nil {
		t.Fatal(err)
	}
	h.restartClassic(true, true)
	h.commit("G", "T", 0, 4) // as in the log at the save
	h.end(true)
	if err := vfs.WriteAtomic(h.fs, storage.NameSlaveHint, old); err != nil {
		t.Fatal(err)
	}
	h.open(classicBenchOptions(true))
	h.pass(time.Second)
	h.wantStored(4)
}

func TestASlaveHoldsOnlyARepeatedPullOutsideItsQueue(t *testing.T) {
	h := newClassicBench(t)
	h.restartClassic(true, false)
	h.heartbeat(1, "c", "cg", sub("T", "*", 1<<40))
	h.want(h.call(wire.ReqPull, suspended("T", 0, 15), nil), wire.CodePullRetryImmediately, "")
	repeat := h.hold(1, suspended("T", 0, 15))
	h.pass(500 * time.Millisecond)
	h.want(h.answer(1, repeat), wire.CodePullRetryImmediately, "")
}

func TestAPullWithoutAPositionGoesToTheStoredOffset(t *testing.T) {
	if got := newClassicBench(t).pushPull(1, "G", -1); got != "21 4" {
		t.Errorf("the pull gets %s", got)
	}
}

func TestADeposedMasterTellsNoOffset(t *testing.T) {
	h := newBench(t, benchOptions())
	h.topic("T", 1)
	h.follow()
	h.want(h.query("G", "T", 0), wire.CodeServiceNotAvailable, "ask the master")
	java4 := h.request(wire.ReqQueryConsumerOffset, &wire.QueryOffsetRequest{ConsumerGroup: "G", Topic: "T"}, nil)
	java4.Head.Language, java4.Head.Version = wire.LanguageJava, 409
	h.put(1, java4)
	h.run()
	if answer := h.answer(1, java4.Head.Opaque); answer != nil {
		t.Errorf("Java 4 gets code %d", answer.Head.Code)
	}
}

func TestOutdatedUsersGetNoMessage(t *testing.T) {
	h := newProtected(t)
	h.b.o.SlaveReadEnable = true
	h.ok(h.sendAs("app", "own", []byte("m")))
	pull := pullHeader("own", 0, 0, "*")
	pull.ConsumerGroup = "own"
	h.ok(h.as("app", h.request(wire.ReqPull, pull, nil)))
	h.follow()
	h.want(h.as("app", h.request(wire.ReqPull, pull, nil)), wire.CodeServiceNotAvailable, "ask the master")
	h.ok(h.as("root", h.request(wire.ReqPull, pull, nil))) // a user from a file
	h.want(h.as("app", h.request(wire.ReqGetHealth, nil, nil)), wire.CodeNoPermission, acl.DeniedRemark)
	h.ok(h.as("root", h.request(wire.ReqGetHealth, nil, nil)))
}

// Connection 2 hears that the group has no offset, and then a push consumer without a progress pulls at 15.
func TestWhoseDoubtAnOffsetQueryEnds(t *testing.T) {
	promotion := func(h *bench) { h.restartClassic(true, false); h.restartClassic(true, true) }
	crash := func(h *bench) { h.restartClassic(false, true) }
	for name, c := range map[string]struct {
		restart func(h *bench)
		puller  node.SessionID
		want    int32
	}{
		"its own after a promotion":       {promotion, 2, wire.CodeSuccess},
		"not another's after a promotion": {promotion, 1, wire.CodePullNotFound},
		"another's after a crash":         {crash, 1, wire.CodeSuccess},
	} {
		t.Run(name, func(t *testing.T) {
			h := newClassicBench(t)
			c.restart(h)
			h.pass(2 * time.Minute) // Until then, a new group starts at the promotion.
			h.sendSome(5)
			h.callOn(2, wire.ReqQueryConsumerOffset, &wire.QueryOffsetRequest{ConsumerGroup: "young", Topic: "T"}, nil)
			h.sendSome(5)
			p := pullHeader("T", 0, 15, "*")
			p.ConsumerGroup, p.CommitOffset = "young", -1
			p.SysFlag |= wire.PullCommitOffset
			h.want(h.callOn(c.puller, wire.ReqPull, p, nil), c.want, "")
		})
	}
}
