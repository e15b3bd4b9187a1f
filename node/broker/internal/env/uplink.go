package env

import (
	"fmt"
	"time"

	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/wire"
)

// Uplink is the stream this broker keeps to one controller or name server. A stream
// that a device on the way has forgotten looks open for minutes, while nobody hears
// this broker behind it; so one that answers nothing for too long is replaced. The new
// stream is dialled beside it, and the old one kept until the new one is up: where only
// the answers are lost, what goes out on the old one still arrives.
type Uplink struct {
	Addr    string
	Session node.SessionID // 0: none
	Up      bool
	Next    node.Time // earliest next dial, or what is due next when up
	Asked   node.Time // first request since the newest answer; 0: none
	Refused string    // why the peer does not take this broker, "" when it does

	Spare     node.SessionID // being dialled in the place of a silent stream; 0: none
	nextSpare node.Time      // earliest next such dial

	unanswered node.Time // first dial or request since the newest answer, on any stream; 0: none
	lost       bool      // that was unreachedAfter ago
	answered   node.Time // the newest answer on this stream; only an audit keeps it
}

// unreachedAfter is how long a peer may leave a broker without an answer before the broker says so.
const unreachedAfter = 5 * time.Second

// Heard notes an answer.
func (u *Uplink) Heard() { u.Asked, u.unanswered, u.lost = 0, 0, false }

// Trouble says why the peer, a "name server" or "controller", is of no use to this broker, or "".
func (u *Uplink) Trouble(kind string) string {
	if u.lost {
		return fmt.Sprintf("%s %s does not answer this broker", kind, u.Addr)
	}
	return u.Refused
}

// WatchDue is when WatchUplink warns if nothing is heard until then.
func (u *Uplink) WatchDue() node.Time {
	if u.unanswered == 0 || u.lost {
		return node.Never
	}
	return u.unanswered.Add(unreachedAfter)
}

// WatchUplink warns once when a peer has stopped answering. The key is the property that names it.
// It comes after the requests that are due.
func (en *Env) WatchUplink(u *Uplink, key, kind string) {
	if en.Audit != nil {
		u.audit(en.Now.Mono)
	}
	switch now := en.Now.Mono; {
	case u.lost:
	case u.Up && u.Asked == 0:
		u.unanswered = 0
	case u.unanswered == 0:
		u.unanswered = now
	case now >= u.WatchDue():
		u.lost = true
		en.Emit(event.Event{Kind: event.Unreached, Group: en.o.BrokerName, Text: fmt.Sprintf("%s: check %s, the server and the network", u.Trouble(kind), key)})
	}
}

// Has reports whether s is one of the uplink's sessions.
func (u *Uplink) Has(s node.SessionID) bool { return u.Session == s || u.Spare == s }

// Ask notes that a request goes out: unless an earlier one waits already, the stream
// is expected to answer from now on.
func (u *Uplink) Ask(now node.Time) {
	if u.Asked == 0 {
		u.Asked = now
	}
}

// SpareDue is when a second stream is to be dialled if nothing is heard until then.
func (u *Uplink) SpareDue(silence time.Duration) node.Time {
	if !u.Up || u.Asked == 0 || u.Spare != 0 {
		return node.Never
	}
	return max(u.nextSpare, u.Asked.Add(silence))
}

// DialUplink dials where there is no stream, or a second one where it is silent.
func (en *Env) DialUplink(u *Uplink, kind sessionKind, silence time.Duration) {
	again := en.Now.Mono.Add(en.o.RedialPause)
	switch {
	case u.Session == 0 && en.Now.Mono >= u.Next:
		u.Session, u.Next = en.Dial(wire.Remoting, u.Addr, kind), again
	case en.Now.Mono >= u.SpareDue(silence):
		u.Spare, u.nextSpare = en.Dial(wire.Remoting, u.Addr, kind), again
	}
}

// UplinkUp is the state with a new stream, which ends a silent one.
func (en *Env) UplinkUp(u *Uplink, s node.SessionID) Uplink {
	if s == u.Spare {
		en.Fx.Closes = append(en.Fx.Closes, u.Session)
		en.Forget(u.Session)
	}
	return Uplink{Addr: u.Addr, Session: s, Up: true, Next: en.Now.Mono, Refused: u.Refused, unanswered: u.unanswered, lost: u.lost}
}

// UplinkDown is the state after the end of the stream; a spare one that is being
// dialled takes its place.
func (en *Env) UplinkDown(u *Uplink) Uplink {
	return Uplink{Addr: u.Addr, Session: u.Spare, Next: en.Now.Mono.Add(en.o.RedialPause), Refused: u.Refused, unanswered: u.unanswered, lost: u.lost}
}

// UplinkAnswered notes whether the peer takes this broker, and says so when a reason is
// new: else nobody would learn that the broker asks at the wrong door, or is in no route.
// The key is the property that names the peer.
func (en *Env) UplinkAnswered(u *Uplink, f *wire.Frame, self ha.BrokerID, key, kind string) {
	why := ""
	switch f.Head.Code {
	case wire.CodeSuccess:
	case wire.CodeRequestCodeNotSupported:
		why = fmt.Sprintf("%s names %s, which is no %s: correct the address", key, u.Addr, kind)
	default:
		why = fmt.Sprintf("%s %s refuses this broker with code %d: %s", kind, u.Addr, f.Head.Code, f.Head.Remark)
	}
	if why != "" && why != u.Refused {
		en.Emit(event.Event{Kind: event.RegisterRefused, Group: en.o.BrokerName, Broker: self, Code: f.Head.Code, Text: why})
	}
	u.Refused = why
}
