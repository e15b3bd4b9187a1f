package dledger_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/internal/prng"
	"lockstep/node"
	"lockstep/node/broker"
	"lockstep/node/wire"
	"lockstep/storage"
	"lockstep/storage/vfs"
)

const clientSession node.SessionID = 1

type testMember struct {
	options broker.Options
	disk    *vfs.Mem
	store   *storage.Store
	broker  *broker.Broker // nil while it is down
	stalled bool           // its disk never answers
	paused  bool           // it sends nothing, and its connections stay open
	cutFrom *testMember    // it cannot dial that one
	gap     ha.LogOffset   // its store reports this gap at a start
}

type endpoint struct {
	broker  *broker.Broker
	session node.SessionID
}

// testGroup hosts brokers on an instant network and instant disks.
type testGroup struct {
	t        *testing.T
	now      node.Now
	rnd      *prng.Source
	members  []*testMember
	links    map[endpoint]endpoint
	sessions node.SessionID
	codes    []int32 // answers to the client
	events   []event.Event
	tamper   func(f *wire.Frame)
	namesrv  testNamesrv
}

func newGroup(t *testing.T, seed uint64) *testGroup {
	g := &testGroup{t: t, rnd: prng.New(seed), links: map[endpoint]endpoint{}, sessions: clientSession, tamper: func(*wire.Frame) {}}
	for i := range 3 {
		o := broker.DefaultOptions()
		o.Mode, o.BrokerName, o.MappedFileSizeCommitLog, o.AutoCreateTopicEnable = broker.ModeDLedger, "g", 8<<20, true
		o.Address, o.HAAddress = fmt.Sprintf("h%d:1", i), fmt.Sprintf("h%d:2", i)
		o.DLegerPeers, o.DLegerSelfID, o.PreferredLeaderID = "n0-h0:3;n1-h1:3;n2-h2:3", fmt.Sprintf("n%d", i), "n0"
		g.members = append(g.members, &testMember{options: o, disk: vfs.NewMem(vfs.MemOptions{})})
	}
	return g
}

// start starts members and gives them time to elect n0.
func (g *testGroup) start(members ...int) *testGroup {
	g.boot(members...)
	g.run(30 * time.Second)
	return g
}

func (g *testGroup) boot(members ...int) {
	for _, i := range members {
		m := g.members[i]
		store, rec, err := storage.Open(m.disk, storage.Options{Cluster: "c", Group: "g", Segment: m.options.MappedFileSizeCommitLog, QueueUnits: 100, Entropy: g.rnd, RaftMember: m.options.RaftMember()})
		if err == nil {
			rec.Gap += m.gap
			m.broker, err = broker.New(m.options, rec)
		}
		if err != nil {
			g.t.Fatal(err)
		}
		m.store = store
		m.broker.SessionUp(g.now, clientSession, node.Peer{Link: wire.Remoting})
	}
}

func (g *testGroup) crash(i int) {
	m := g.members[i]
	for end := range g.links {
		if end.broker == m.broker {
			g.hangUp(end)
		}
	}
	m.broker = nil
	if err := m.store.Close(); err != nil {
		g.t.Fatal(err)
	}
}

// cut parts two running members for good.
func (g *testGroup) cut(i, j int) {
	a, b := g.members[i], g.members[j]
	a.cutFrom, b.cutFrom = b, a
	for end, far := range g.links {
		if end.broker == a.broker && far.broker == b.broker {
			g.hangUp(end)
			a.broker.SessionDown(g.now, end.session, "closed")
		}
	}
}

func (g *testGroup) hangUp(end endpoint) {
	if far, ok := g.links[end]; ok {
		delete(g.links, end)
		delete(g.links, far)
		far.broker.SessionDown(g.now, far.session, "closed")
	}
}

func (g *testGroup) run(d time.Duration) {
	for end := g.now.Mono.Add(d); g.now.Mono < end; g.now.Mono = g.now.Mono.Add(20 * time.Millisecond) {
		g.now.Wall += 20
		for _, m := range g.members {
			if m.broker != nil && !m.paused {
				g.settle(m)
			}
		}
	}
}

func (g *testGroup) settle(m *testMember) {
	var fx node.Effects
	m.broker.Settle(g.now, &fx)
	m.broker.CheckInvariants()
	if fx.Exit != nil {
		g.t.Fatal(fx.Exit.Reason)
	}
	g.events = append(g.events, fx.Events...)
	for _, s := range fx.Sends {
		if far, ok := g.links[endpoint{m.broker, s.To}]; ok {
			g.tamper(&s.Frame)
			far.broker.Receive(g.now, far.session, &s.Frame)
		} else if s.To == clientSession {
			g.codes = append(g.codes, s.Frame.Head.Code)
		} else {
			g.namesrv.answer(g.now, m.broker, s.To, &s.Frame)
		}
	}
	for _, op := range fx.Disk {
		if !m.stalled {
			m.broker.DiskDone(g.now, new(storage.Do(m.store, op)))
		}
	}
	for _, d := range fx.Dials {
		if d.Addr == namesrvAddr {
			m.broker.SessionUp(g.now, d.Session, node.Peer{Link: d.Link})
			continue
		}
		g.sessions++
		near, far := endpoint{m.broker, d.Session}, endpoint{g.members[d.Addr[1]-'0'].broker, g.sessions}
		if far.broker == nil || m.cutFrom != nil && m.cutFrom.broker == far.broker {
			m.broker.SessionDown(g.now, d.Session, "refused")
			continue
		}
		g.links[near], g.links[far] = far, near
		far.broker.SessionUp(g.now, far.session, node.Peer{Link: d.Link})
		m.broker.SessionUp(g.now, d.Session, node.Peer{Link: d.Link})
	}
	for _, s := range fx.Closes {
		g.hangUp(endpoint{m.broker, s})
	}
}

// redial gives the client a new connection to n0. A leader that was replaced refuses sends on the old one.
func (g *testGroup) redial() *testGroup {
	g.members[0].broker.SessionDown(g.now, clientSession, "closed")
	g.members[0].broker.SessionUp(g.now, clientSession, node.Peer{Link: wire.Remoting})
	return g
}

// send gives n0 all the bodies at once, and expects one answer code for each.
func (g *testGroup) send(topic string, want int32, bodies ...[]byte) {
	g.t.Helper()
	g.codes = nil
	for i, body := range bodies {
		h := &wire.SendMessageRequest{ProducerGroup: "p", Topic: topic, DefaultTopic: "TBW102", DefaultTopicQueueNums: 1}
		g.members[0].broker.Receive(g.now, clientSession, new(wire.NewRequest(wire.ReqSendMessage, int32(i), h, body)))
	}
	g.run(4 * time.Second)
	if !slices.Equal(g.codes, slices.Repeat([]int32{want}, len(bodies))) {
		g.t.Fatalf("answers %v, want %d for each of %d", g.codes, want, len(bodies))
	}
}

func (g *testGroup) wantConverged() {
	g.t.Helper()
	for i, m := range g.members {
		if got, want := m.broker.Status().Confirm, g.members[0].broker.Status().End; got != want {
			g.t.Errorf("n%d confirms %d of %d", i, got, want)
		}
	}
}

func (g *testGroup) wantUnready(i int, detail string) {
	g.t.Helper()
	list := g.members[i].broker.Conditions()
	if !slices.ContainsFunc(list, func(c node.Condition) bool { return c.Ready && !c.OK && strings.Contains(c.Detail, detail) }) {
		g.t.Errorf("no failed condition says %q: %v", detail, list)
	}
}
