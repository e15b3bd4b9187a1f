package simtest

import (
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
	// maxQueued bounds the messages that wait for one connection while the faults last. Further ones are lost.
	maxQueued = 64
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

	cause     cause // of the handler that runs
	handling  bool
	unchecked bool // the invariant has not seen what the last handler did
	doomed    bool // a crash has struck, and the engine is about to learn of it
	doomedAt  time.Duration
	unwound   bool // the crash has ended a handler
	standby   bool // the timeline shows that the server waits for its launch

	inbox    []packet // late messages that are due
	timers   []timer  // ascending
	links    map[string]*link
	peers    map[node.SessionID]string
	lastDial node.SessionID
	syncs    map[uint64]pendingSync
	lastOp   uint64
	changes  int // of its disk
}

type timer struct {
	at     node.Time
	do     func()
	origin *delivery // whose handler set it
}

type link struct {
	session node.SessionID
	up      bool
	life    int // of the peer, when the stream came up
	queued  []packet
}

type pendingSync struct {
	file   vfs.File
	done   func(error)
	origin *delivery
	synced []shape // see cause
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
	t := timer{at: at, do: do}
	if m.cause.reaction { // a timer that sets itself again owes nothing to a message
		t.origin = m.cause.origin
	}
	m.timers = slices.Insert(m.timers, i, t)
}

func (m *machine[M]) clock() node.Now { return m.run.world.Clock(m.env.Name) }

// running reports whether the user's node has started and not ended.
func (m *machine[M]) running() bool { return m.user != nil && m.exit == nil && !m.doomed }

// doom is the first half of a crash. The node sends nothing more, and the handler that may be
// running ends at its next change of the disk.
func (m *machine[M]) doom() {
	if !m.doomed {
		m.doomed, m.doomedAt = true, m.run.now()
	}
}

// visible reports whether the checks see the node. They see the state after its last whole handler too.
func (m *machine[M]) visible() bool {
	return m.user != nil && !m.unwound && (!m.doomed || m.doomedAt == m.run.now())
}

// crashed is the panic that ends the handler of a doomed node.
type crashed struct{}

// handle runs one handler of the user's node.
func (m *machine[M]) handle(in input, c cause, handler func()) {
	if m.unchecked { // the engine checks only after a batch, and this handler may undo the damage
		m.CheckInvariants()
	}
	m.cause, m.handling, m.unchecked = c, true, true
	in.node = m.env.Name
	m.run.record.step(c.origin)
	m.run.countStep(in)
	defer func() {
		m.handling = false
		m.run.handled(in)
		if m.unwound {
			_ = recover() // also what deferred calls made of it: a dead process runs none
		}
	}()
	handler()
}

// beforeChange sees each change of the node's disk before it happens.
func (m *machine[M]) beforeChange(op vfs.Op, fails error) {
	if m.doomed && m.handling {
		if !m.unwound {
			m.run.record.cutShort(m.env.Name, op)
		}
		m.unwound = true
		panic(crashed{})
	}
	m.changes++
	m.run.handlers.note(op.Kind.String(), op.Name, op.Off+int64(op.Len))
	m.run.record.diskOp(m.env.Name, op, fails)
	if op.Kind == vfs.OpRemove {
		m.run.nemesis.disks.removed(m.env.Name, op.Name)
	}
	m.run.scout.syncs.note(m.env.Name, op, fails)
	m.run.scout.wrote(m.env.Name, op)
}

// awake starts the user's node if that is still due, and reports whether it runs.
func (m *machine[M]) awake() bool {
	if m.user == nil && m.exit == nil && !m.doomed {
		retired := m.run.retired[m.env.Name]
		m.drawStandby(retired)
		if !retired {
			m.handle(input{}, cause{}, m.start)
		}
	}
	return m.running()
}

func (m *machine[M]) start() {
	user, err := m.run.test.Start(&m.env)
	if err != nil {
		m.env.Exit(err)
		return
	}
	invariant.That(user != nil, "Start returned neither a node nor an error")
	m.user = user
	m.run.scout.started(m.env.Name)
}

// SessionUp sends what has waited for a stream.
func (m *machine[M]) SessionUp(_ node.Now, s node.SessionID, p node.Peer) {
	name, _, _ := strings.Cut(p.Addr, ":")
	m.peers[s] = name
	if l := m.links[name]; l != nil && l.session == s {
		l.up, l.life = true, m.run.world.Node(name).Life()
		for _, waiting := range l.queued {
			m.transmit(waiting)
		}
		l.queued = nil
	}
}

// Receive gives a message to the node.
func (m *machine[M]) Receive(now node.Now, s node.SessionID, f *wire.Frame) {
	m.now = now
	m.arrive(packet{id: messageID(f.Head.Opaque), from: m.peers[s], to: m.env.Name, body: f.Body})
}

// SessionDown loses what has waited. The next message dials again.
func (m *machine[M]) SessionDown(_ node.Now, s node.SessionID, _ string) {
	if l := m.links[m.peers[s]]; l != nil && l.session == s {
		delete(m.links, m.peers[s])
	}
	delete(m.peers, s)
}

// Do performs a sync.
func (m *machine[M]) Do(r *storage.Result) {
	if m.doomed {
		return
	}
	pending := m.syncs[r.Op.ID]
	m.cause.synced = nil
	r.Err = pending.file.Sync()
	pending.synced = m.cause.synced
	m.syncs[r.Op.ID] = pending
}

// DiskDone reports a sync to the node.
func (m *machine[M]) DiskDone(now node.Now, r *storage.Result) {
	pending := m.syncs[r.Op.ID]
	delete(m.syncs, r.Op.ID)
	m.now = now
	if m.awake() && pending.done != nil {
		c := cause{reaction: true, origin: pending.origin, synced: pending.synced}
		m.handle(input{synced: pending.done}, c, func() { pending.done(r.Err) })
	}
}

// Stop exits at once.
func (m *machine[M]) Stop(node.Now) { m.exit = &node.Exit{Reason: "stopped"} }

// Settle fires the timers that are due, and hands over what the node has asked for.
func (m *machine[M]) Settle(now node.Now, fx *node.Effects) {
	m.now = now
	for _, p := range m.inbox {
		m.deliver(p)
	}
	m.inbox = nil
	for m.awake() && m.Deadline() <= now.Mono {
		t := m.timers[0]
		m.timers = m.timers[1:]
		m.handle(input{timer: t.do}, cause{origin: t.origin}, t.do)
	}
	fx.Take(&m.out)
	if !m.doomed {
		fx.Exit = m.exit
	}
}

// Deadline is the next timer.
func (m *machine[M]) Deadline() node.Time {
	if len(m.timers) == 0 || m.doomed {
		return node.Never
	}
	return m.timers[0].at
}

// Listeners is the node's one port.
func (m *machine[M]) Listeners() []node.Listener {
	return []node.Listener{{Link: wire.Raft, Addr: m.env.Name + port}}
}

// CheckInvariants runs the test's invariant.
func (m *machine[M]) CheckInvariants() {
	if !m.unchecked { // no handler has run, so only time can have broken it
		m.run.record.step(nil)
	}
	m.unchecked = false
	m.run.checkInvariant()
}

// Conditions is empty.
func (*machine[M]) Conditions() []node.Condition { return nil }

// Gauges reports nothing.
func (*machine[M]) Gauges(func(string, float64)) {}
