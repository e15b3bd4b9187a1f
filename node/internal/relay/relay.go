package relay

import (
	"slices"
	"time"

	"lockstep/node"
	"lockstep/node/internal/pause"
	"lockstep/node/internal/unseen"
	"lockstep/node/wire"
)

// Config bounds what a relay keeps, and for how long.
type Config struct {
	Namesrvs      []string
	Hold          time.Duration  // how long a request waits for a master
	AnswerTimeout time.Duration  // a connection that owes an answer for so long is replaced
	Resend        bool           // repeat a send whose connection broke
	ResendOneWay  bool           // do so at least if it may be one-way, and its answer was awaited
	FailFast      bool           // stop holding sends once a hold has run out: clients have other groups
	VerifyPolls   bool           // have a broker answer the first signed long poll of a client at once, and then repeat it
	ReturnPulls   bool           // refuse a long poll that finds no connection within Hold: its client may reach the master
	MarkEvery     int64          // bytes of sends that may be unheard, from one mark to the next
	Seal          bool           // the master is known to be Lockstep, so signed requests are sealed without a proof
	Unseen        *unseen.Ledger // of the daemon; nil gives the relay its own
	Paused        *pause.Set     // likewise
	MaxBytes      int64          // of all unanswered requests and saved heartbeats
	ClientBytes   int64          // the same for one client connection
}

// DefaultConfig holds for longer than a silent master takes to be replaced, and for less than
// the 3 s that stock clients wait.
func DefaultConfig() Config {
	return Config{Hold: 2500 * time.Millisecond, AnswerTimeout: 15 * time.Second, MaxBytes: 256 << 20, ClientBytes: 64 << 20, MarkEvery: 256 << 10}
}

// Stats are totals since the start, except for Bytes.
type Stats struct {
	Requests int64
	Resent   int64 // sends repeated with an unknown outcome
	Unknown  int64 // sends answered as "outcome unknown"
	Expired  int64 // requests that found no master in time
	Shed     int64 // requests refused at a byte limit
	Bytes    int64 // charged now
}

// Rewrite edits a successful answer to a request.
type Rewrite func(request *wire.Head, answer *wire.Frame)

// Relay is a part of a machine: it takes facts, and Settle hands out its effects.
type Relay struct {
	config        Config
	newSession    func() node.SessionID
	now           node.Time
	out           node.Effects
	stats         Stats
	sendBytes     int64 // of the sends that are held, in flight or before an unanswered mark
	acceptedBytes int64 // of the sends that masters have stored, or read before a mark
	unseen        unseen.Ledger

	namesrvs []*namesrv
	lookup   Target // the name server that answers clients
	groups   []*Target

	tunnels  []*tunnel
	sessions map[node.SessionID]*tunnel // by client and by upstream session
	dirty    []*tunnel                  // have news for Settle
	due      node.Time                  // not after any tunnel's timer
	partings []parting                  // the oldest first
	draining bool

	work   int // done at workAt
	workAt node.Time
}

// tick is the grain of timers. It bounds how often all tunnels are scanned.
const tick = 10 * time.Millisecond

// The work of a step is bounded, in requests that are sent or ended. After a failover, the tunnels take turns.
const (
	stepWork = 2048
	turnWork = 256
	// looksPerWork held requests can be looked at or taken back for the work of one.
	looksPerWork = 16
)

// New returns a relay, which dials the name servers at its first Settle. newSession
// numbers the sessions that it dials.
func New(c Config, newSession func() node.SessionID) *Relay {
	if c.Paused == nil {
		c.Paused = &pause.Set{}
	}
	r := &Relay{config: c, newSession: newSession, sessions: map[node.SessionID]*tunnel{}, due: node.Never}
	for _, addr := range c.Namesrvs {
		r.namesrvs = append(r.namesrvs, &namesrv{addr: addr})
	}
	return r
}

func (r *Relay) dial(addr string, relayed bool) node.SessionID {
	s := r.newSession()
	r.out.Dials = append(r.out.Dials, node.Dial{Session: s, Link: wire.Remoting, Addr: addr, Relayed: relayed})
	return s
}

// Open relays a client's session to a target, unless it does already. from is the client's
// address. rewrite may be nil.
func (r *Relay) Open(client node.SessionID, from string, to *Target, rewrite Rewrite) {
	if r.sessions[client] == nil {
		t := &tunnel{relay: r, index: len(r.tunnels), client: client, from: from, target: to, rewrite: rewrite, inFlight: map[int32]*request{}, due: node.Never, overdue: node.Never}
		r.sessions[client], r.tunnels = t, append(r.tunnels, t)
	}
}

// Translate says that the machine itself reads the answers of an open session (node.Dial.Translated).
func (r *Relay) Translate(client node.SessionID) { r.sessions[client].translated = true }

func (r *Relay) remove(t *tunnel) {
	last := len(r.tunnels) - 1
	r.tunnels[t.index], r.tunnels[last].index = r.tunnels[last], t.index
	r.tunnels = slices.Delete(r.tunnels, last, last+1)
	r.stats.Bytes -= t.bytes
}

func (r *Relay) touch(t *tunnel) {
	if !t.dirty {
		t.dirty, r.dirty = true, append(r.dirty, t)
	}
}

// SessionUp records that a dial of the relay succeeded.
func (r *Relay) SessionUp(now node.Time, s node.SessionID) {
	r.now = now
	if t := r.sessions[s]; t != nil {
		t.connected()
		r.touch(t)
	} else if n := r.namesrvOf(s); n != nil {
		n.due = now
	}
}

// Receive takes a frame of a client or of a session that the relay dialled.
func (r *Relay) Receive(now node.Time, s node.SessionID, f *wire.Frame) {
	r.now = now
	t := r.sessions[s]
	switch {
	case t == nil:
		if n := r.namesrvOf(s); n != nil {
			r.watchAnswered(n, f)
		} else {
			r.partingReceived(s, &f.Head)
		}
		return
	case s == t.client && !f.Head.Response():
		t.accept(f)
	case s == t.client:
		if t.up {
			r.out.Send(t.upstream, *f)
		}
	case f.Head.Response():
		t.answered(f)
	case t.client != 0:
		r.out.Send(t.client, *f)
	}
	r.touch(t)
}

// SessionDown records the end of any session.
func (r *Relay) SessionDown(now node.Time, s node.SessionID) {
	r.now = now
	t := r.sessions[s]
	switch {
	case t == nil:
		if n := r.namesrvOf(s); n != nil {
			r.watchLost(n)
		} else {
			r.forgetParting(s)
		}
		return
	case s == t.client:
		delete(r.sessions, s)
		t.mute(false)
		t.client = 0
	default:
		t.broken()
	}
	r.touch(t)
}

// Settle sends, dials and gives up what is due.
func (r *Relay) Settle(now node.Time, fx *node.Effects) {
	r.now = now
	r.settleWatches()
	r.expirePartings()
	if now >= r.due {
		r.due = node.Never
		for _, g := range r.groups {
			r.settleRedials(g)
		}
		for _, t := range r.tunnels {
			if now >= t.due {
				r.touch(t)
			} else {
				r.due = min(r.due, t.due)
			}
		}
	}
	if now != r.workAt {
		r.work, r.workAt = 0, now
	}
	settled := 0
	for ; settled < len(r.dirty) && r.work < stepWork; settled++ {
		t := r.dirty[settled]
		t.dirty = false
		t.settle() // and touches t again if its turn was too short
		r.due = min(r.due, t.due)
	}
	r.dirty = slices.Delete(r.dirty, 0, settled)
	fx.Take(&r.out)
}

// Deadline is when Settle has something to do without a fact.
func (r *Relay) Deadline() node.Time {
	d := r.due
	if len(r.dirty) > 0 {
		d = min(d, r.now+1)
	}
	for _, n := range r.namesrvs {
		d = min(d, n.due)
	}
	if len(r.partings) > 0 {
		d = min(d, r.partings[0].until)
	}
	return d
}

// Drain refuses new requests but one-way sends, and ends the long polls, which Go and Java 4.9 clients would
// otherwise wait out on a closed socket.
func (r *Relay) Drain() {
	r.draining = true
	for _, t := range r.tunnels {
		t.recall((*request).isPull)
		r.touch(t)
	}
}

// EndPolls refuses the pulls of a client whose connection is about to be closed.
func (r *Relay) EndPolls(now node.Time, client node.SessionID) {
	t := r.sessions[client]
	if t == nil {
		return
	}
	r.now = now
	t.recall((*request).isPull)
	for _, q := range t.held {
		if q.isPull() {
			t.refuse(q, wire.CodeServiceNotAvailable, "service not available: this server closes the connection")
		}
	}
	t.held = slices.DeleteFunc(t.held, (*request).isPull)
	r.touch(t)
}

// Idle reports whether every request has been answered.
func (r *Relay) Idle() bool {
	busy := func(t *tunnel) bool { return len(t.held)+len(t.inFlight)+len(t.oneWay.marks) > 0 }
	return len(r.partings) == 0 && !slices.ContainsFunc(r.tunnels, busy)
}

// Authenticated reports whether a broker has accepted a client's signature.
func (r *Relay) Authenticated(client node.SessionID) bool {
	t := r.sessions[client]
	return t != nil && t.authenticated
}

// TargetOf is where a session's tunnel leads, or nil.
func (r *Relay) TargetOf(s node.SessionID) *Target {
	if t := r.sessions[s]; t != nil {
		return t.target
	}
	return nil
}

// Clients counts the tunnels.
func (r *Relay) Clients() int { return len(r.tunnels) }

// Held counts the requests that wait for a master.
func (r *Relay) Held() (n int) {
	for _, t := range r.tunnels {
		n += len(t.held)
	}
	return n
}

// Stats returns the counters.
func (r *Relay) Stats() Stats { return r.stats }
