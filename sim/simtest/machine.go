package simtest

import (
	"encoding/json"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"lockstep/internal/invariant"
	"lockstep/internal/prng"
	"lockstep/node"
	"lockstep/node/wire"
	"lockstep/sim"
	"lockstep/storage"
	"lockstep/storage/vfs"
)

const (
	port = ":1"
	// maxQueued bounds the messages that wait for one connection. Further ones are lost.
	maxQueued = 64
	// Under MessageFaults, one message in mishapOdds is lost, one is duplicated, and one is late.
	mishapOdds = 50
	maxLate    = 500 * time.Millisecond
)

// machine shows a user's node to the engine. Messages travel on one stream to each peer.
type machine[M any] struct {
	run  *run[M]
	env  Env[M]
	user Node[M] // nil until the first Settle
	luck *prng.Source

	born node.Time
	now  node.Now
	out  node.Effects
	exit *node.Exit

	timers   []timer // ascending
	links    map[string]*link
	peers    map[node.SessionID]string
	lastDial node.SessionID
	syncs    map[uint64]pendingSync
	lastOp   uint64
}

type timer struct {
	at node.Time
	do func()
}

type link struct {
	session node.SessionID
	up      bool
	queued  [][]byte
}

type pendingSync struct {
	file vfs.File
	done func(error)
}

func newMachine[M any](r *run[M], l sim.Life) *machine[M] {
	m := &machine[M]{run: r, luck: prng.New(l.Rand.Uint64()), born: l.Now.Mono, now: l.Now,
		links: map[string]*link{}, peers: map[node.SessionID]string{}, syncs: map[uint64]pendingSync{}}
	m.env = Env[M]{Name: l.Node, Rand: rand.New(l.Rand), Disk: l.Disk, m: m}
	return m
}

func (m *machine[M]) after(d time.Duration, do func()) {
	at := m.now.Mono.Add(max(d, time.Microsecond))
	i := len(m.timers)
	for i > 0 && m.timers[i-1].at > at {
		i--
	}
	m.timers = slices.Insert(m.timers, i, timer{at, do})
}

func (m *machine[M]) send(to string, body []byte) {
	const lose, duplicate, delay = 0, 1, 2
	mishap := m.luck.Intn(mishapOdds)
	if !m.run.unreliable {
		mishap = mishapOdds
	}
	if mishap == duplicate || mishap == delay {
		m.after(time.Duration(m.luck.Between(0, int64(maxLate))), func() { m.transmit(to, body) })
	}
	if mishap != lose && mishap != delay {
		m.transmit(to, body)
	}
}

func (m *machine[M]) transmit(to string, body []byte) {
	if to == m.env.Name {
		m.after(0, func() { m.deliver(to, body) })
		return
	}
	l := m.links[to]
	if l == nil {
		m.lastDial++
		l = &link{session: m.lastDial | node.Dialled}
		m.links[to], m.peers[l.session] = l, to
		m.out.Dials = append(m.out.Dials, node.Dial{Session: l.session, Link: wire.Raft, Addr: to + port})
	}
	if l.up {
		m.out.Send(l.session, wire.Frame{Link: wire.Raft, Body: body})
	} else if len(l.queued) < maxQueued {
		l.queued = append(l.queued, body)
	}
}

func (m *machine[M]) deliver(from string, body []byte) {
	var message M
	err := json.Unmarshal(body, &message)
	invariant.That(err == nil, "a message must survive encoding/json, so it can hold no interface: %v", err)
	if m.awake() {
		m.user.Receive(from, message)
	}
}

// awake starts the user's node if that is still due, and reports whether it runs.
func (m *machine[M]) awake() bool {
	if m.user == nil && m.exit == nil {
		user, err := m.run.test.Start(&m.env)
		if err != nil {
			m.env.Exit(err)
			return false
		}
		invariant.That(user != nil, "Start returned neither a node nor an error")
		m.user = user
	}
	return m.exit == nil
}

// SessionUp sends what has waited for a stream.
func (m *machine[M]) SessionUp(_ node.Now, s node.SessionID, p node.Peer) {
	name, _, _ := strings.Cut(p.Addr, ":")
	m.peers[s] = name
	if l := m.links[name]; l != nil && l.session == s {
		l.up = true
		for _, body := range l.queued {
			m.transmit(name, body)
		}
		l.queued = nil
	}
}

// Receive gives a message to the node.
func (m *machine[M]) Receive(now node.Now, s node.SessionID, f *wire.Frame) {
	m.now = now
	m.deliver(m.peers[s], f.Body)
}

// SessionDown loses what has waited. The next message dials again.
func (m *machine[M]) SessionDown(_ node.Now, s node.SessionID, _ string) {
	if s&node.Dialled != 0 {
		delete(m.links, m.peers[s])
	}
	delete(m.peers, s)
}

// Do performs a sync.
func (m *machine[M]) Do(r *storage.Result) { r.Err = m.syncs[r.Op.ID].file.Sync() }

// DiskDone reports a sync to the node.
func (m *machine[M]) DiskDone(now node.Now, r *storage.Result) {
	done := m.syncs[r.Op.ID].done
	delete(m.syncs, r.Op.ID)
	if m.now = now; m.awake() && done != nil {
		done(r.Err)
	}
}

// Stop exits at once.
func (m *machine[M]) Stop(node.Now) { m.exit = &node.Exit{Reason: "stopped"} }

// Settle fires the timers that are due, and hands over what the node has asked for.
func (m *machine[M]) Settle(now node.Now, fx *node.Effects) {
	for m.now = now; m.awake() && m.Deadline() <= now.Mono; {
		do := m.timers[0].do
		m.timers = m.timers[1:]
		do()
	}
	fx.Take(&m.out)
	fx.Exit = m.exit
}

// Deadline is the next timer.
func (m *machine[M]) Deadline() node.Time {
	if len(m.timers) == 0 {
		return node.Never
	}
	return m.timers[0].at
}

// Listeners is the node's one port.
func (m *machine[M]) Listeners() []node.Listener {
	return []node.Listener{{Link: wire.Raft, Addr: m.env.Name + port}}
}

// CheckInvariants runs the test's invariant.
func (m *machine[M]) CheckInvariants() { m.run.checkInvariant() }

// Conditions is empty.
func (*machine[M]) Conditions() []node.Condition { return nil }

// Gauges reports nothing.
func (*machine[M]) Gauges(func(string, float64)) {}
