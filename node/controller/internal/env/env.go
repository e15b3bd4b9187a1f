// Package env is what the parts of a controller share: options, sessions, effects and the
// way to answer a request.
package env

import (
	"lockstep/internal/event"
	"lockstep/node"
	"lockstep/node/controller/internal/config"
	"lockstep/node/controller/internal/state"
	"lockstep/node/wire"
	"lockstep/node/wire/acl"
)

// Env is what all parts share: options, sessions, the effects of the call under way, and
// when the loop ran.
type Env struct {
	Options *config.Options // with the run-time settings
	State   *state.State
	Self    config.Peer
	Guard   acl.Guard[node.SessionID]

	Far     map[node.SessionID]node.Peer // of the sessions that are up
	dials   uint64                       // of this life, for session ids
	version Mark                         // counts the news

	Started node.Time // first Settle
	Settled node.Time // newest Settle
	Awake   node.Time // the loop was not running just before; silence is counted from here (P15)
	Stalled node.Time // the same for a shorter pause, which only puts deadlines off

	Stopping bool
	StopBy   node.Time
	Exit     *node.Exit

	Audited bool // the host asks for checks that would cost a daemon too much

	Out node.Effects // collected by facts, handed over by Settle
}

// NewEnv returns the environment of a controller with an empty state.
func NewEnv(o config.Options) *Env {
	return &Env{Options: &o, State: &state.State{}, Self: o.Self(), Far: map[node.SessionID]node.Peer{}}
}

// Leave ends the node's life at the end of this batch.
func (en *Env) Leave(code int, reason string) {
	if en.Exit == nil {
		en.Exit = &node.Exit{Code: code, Reason: reason}
	}
}

// Emit reports an event.
func (en *Env) Emit(e event.Event) { en.Out.Emit(e) }

// News notes that something happened beside raft's own traffic: peers, groups and
// controllers have to be looked at again.
func (en *Env) News() { en.version++ }

// Mark remembers that something was true, until there is news. The zero mark never holds.
type Mark uint64

// MarkIf returns a mark that holds until the next news, if ok.
func (en *Env) MarkIf(ok bool) Mark {
	if !ok {
		return 0
	}
	return en.version + 1
}

// Holds reports whether there was no news since m was made.
func (en *Env) Holds(m Mark) bool { return m == en.version+1 }

// Dial opens a session.
func (en *Env) Dial(link wire.Link, addr string) node.SessionID {
	en.dials++
	id := node.Dialled | node.SessionID(en.dials)
	en.Out.Dials = append(en.Out.Dials, node.Dial{Session: id, Link: link, Addr: addr})
	return id
}

// Open records a session that is up.
func (en *Env) Open(id node.SessionID, far node.Peer) {
	en.News()
	en.Far[id] = far
	en.Guard.Open(id, far.Addr, far.Trust)
}

// Closed forgets a session.
func (en *Env) Closed(id node.SessionID) {
	delete(en.Far, id)
	en.Guard.Close(id)
	en.News()
}

// HangUp closes a session; SessionDown follows.
func (en *Env) HangUp(id node.SessionID) { en.Out.Closes = append(en.Out.Closes, id) }
