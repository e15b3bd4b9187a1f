package broker

import (
	"testing"
	"time"

	"lockstep/node/wire"
)

// storesSend reports whether a new client's send is stored. If not, it must be refused at once for lack of replicas.
func (w *world) storesSend(m *machine, edit func(*client, *wire.Frame)) bool {
	w.t.Helper()
	c, before := w.client(m), m.b.log.QueueEnd("T", 0)
	header := &wire.SendMessageRequest{ProducerGroup: "p", Topic: "T", DefaultTopic: "TBW102", DefaultTopicQueueNums: 4, BornTimestamp: 1}
	f := wire.NewRequest(wire.ReqSendMessageV2, 1, header, []byte("m"))
	var answer wire.Head
	c.s.onRecv[0] = func(f *wire.Frame) { answer = f.Head }
	if edit != nil {
		edit(c, &f)
	}
	c.s.send(false, f)
	w.run(10 * time.Millisecond)
	stored := m.b.log.QueueEnd("T", 0) > before
	if !stored && answer.Remark != wire.RemarkNotEnoughReplicas {
		w.fail("the send is not stored, and got code %d %q", answer.Code, answer.Remark)
	}
	return stored
}

func (w *world) wantStored(m *machine, when string, want bool) {
	w.t.Helper()
	if got := w.storesSend(m, nil); got != want {
		w.fail("%s: a send is stored = %v, want %v", when, got, want)
	}
}

func countPolicy(count, minInSync int) func(int, *Options) {
	return func(_ int, o *Options) {
		o.AllAckInSyncStateSet = false
		o.InSyncReplicas = count
		o.MinInSyncReplicas = minInSync
	}
}

// startedWithFloor starts three brokers, whose controller has their minInSyncReplicas.
func startedWithFloor(t *testing.T, tune func(int, *Options)) *world {
	w := newWorld(t, 3, tune)
	w.ctl.min = w.nodes[0].o.MinInSync()
	for _, m := range w.nodes {
		m.start()
	}
	w.until("a full set", time.Minute, func() bool { return w.writable() != nil && len(w.master().b.quorum.Members()) == 3 && w.converged() })
	return w
}

func TestSendsAreRefusedWhileTooFewMembersAreConnected(t *testing.T) {
	for name, c := range map[string]struct {
		tune    func(int, *Options)
		dead    int
		refused bool
	}{
		"all of the set, both dead":         {nil, 2, true},
		"all of the set, one dead":          {nil, 1, false},
		"all of a set of one":               {func(_ int, o *Options) { o.MinInSyncReplicas = 1 }, 2, false},
		"two copies, though the set is one": {countPolicy(2, 1), 2, true},
		"two copies, one dead":              {countPolicy(2, 2), 1, false},
		"three copies, one dead":            {countPolicy(3, 2), 1, true},
		"the master alone":                  {countPolicy(1, 2), 2, false},
	} {
		t.Run(name, func(t *testing.T) {
			w := startedWithFloor(t, c.tune)
			m, dead := w.master(), w.slaves()[:c.dead]
			for _, s := range dead {
				s.crash(false)
			}
			w.run(1900 * time.Millisecond)
			w.wantStored(m, "within the grace", true)
			w.run(200 * time.Millisecond)
			w.wantStored(m, "after the grace", !c.refused)
			dead[0].start()
			w.run(500 * time.Millisecond)
			w.wantStored(m, "after a slave's return", true)
		})
	}
}

func TestAReconnectRenewsTheGrace(t *testing.T) {
	w := started(t, 2, nil)
	m, slave := w.master(), w.slaves()[0]
	for range 3 {
		slave.crash(false)
		w.run(1500 * time.Millisecond)
		w.wantStored(m, "within the grace", true)
		slave.start()
		w.until("a reconnect", 400*time.Millisecond, func() bool { return slave.b.slave.Attached() })
	}
}

func TestASlaveOutsideTheSetPreventsNoRefusal(t *testing.T) {
	w := started(t, 3, func(_ int, o *Options) { o.HAHousekeepingInterval = time.Minute })
	m, slaves := w.master(), w.slaves()
	slaves[0].paused = true
	w.client(m).send("missed")
	w.until("a set of two", time.Minute, func() bool { return len(m.b.quorum.Members()) == 2 })
	slaves[1].crash(false)
	w.run(2100 * time.Millisecond)
	if m.b.master.Sessions() != 1 {
		t.Fatal("the paused slave has lost its connection")
	}
	w.wantStored(m, "with only a lagging slave", false)
}

func TestANewMasterWaitsForItsSlaveToJoin(t *testing.T) {
	w := startedWithFloor(t, countPolicy(2, 1))
	old := w.master()
	old.crash(false)
	w.until("a new master", time.Minute, func() bool { return w.master() != nil })
	m := w.master()
	w.until("a handshake", time.Second, func() bool {
		for _, s := range w.slaves() {
			if s != old && s.b.role.Epoch() == m.b.role.Epoch() && s.b.slave.Attached() {
				s.paused = true
				return true
			}
		}
		return false
	})
	w.run(3 * time.Second)
	if len(m.b.quorum.Members()) != 1 {
		t.Fatal("the paused slave has joined")
	}
	w.wantStored(m, "before the first join", true)
}

func TestOneWaySendsNeedNoConnectedMember(t *testing.T) {
	w := started(t, 2, nil)
	m := w.master()
	w.slaves()[0].crash(false)
	w.run(3 * time.Second)
	asRelay := func(c *client, _ *wire.Frame) {
		hello := wire.NewRequest(wire.ReqRelayHello, 0, nil, nil)
		hello.Head.Flag = wire.FlagOneway
		c.s.send(false, hello)
	}
	if !w.storesSend(m, func(_ *client, f *wire.Frame) { f.Head.Flag |= wire.FlagOneway }) {
		t.Error("a one-way send is refused")
	}
	if !w.storesSend(m, asRelay) {
		t.Error("a one-way send whose flag a relay has cleared is refused")
	}
	if w.storesSend(m, func(c *client, f *wire.Frame) { asRelay(c, f); f.SetTry("1", false) }) {
		t.Error("an awaited send is stored because it came through a relay")
	}
}
