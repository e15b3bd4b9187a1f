package simtest

import (
	"encoding/json"
	"fmt"
	"time"

	"lockstep/internal/invariant"
	"lockstep/node"
	"lockstep/node/wire"
)

// messageID numbers the messages of a run, from 1.
type messageID int32

type packet struct {
	id       messageID
	from, to string
	body     []byte
	echo     bool // it is a copy that offerCopy has made
}

// fate is what faults do to one message. The zero value is nothing.
type fate struct {
	lost        bool
	late, again time.Duration // how much later it arrives, and a copy of it
	held        hold
}

// String says what happens to the message.
func (f fate) String() string {
	switch {
	case f.lost:
		return "is lost"
	case f.held == untilOwnRound:
		return "is held until the next round of its receiver"
	case f.held != notHeld:
		return "is held until its receiver hears from a rival"
	case f.again == 0:
		return fmt.Sprintf("is %v late", f.late)
	}
	return fmt.Sprintf("arrives again after %v", f.late+f.again)
}

// cause is why a handler runs.
type cause struct {
	from     string    // the sender, if it handles a message
	reaction bool      // a message or a sync, not a timer or the start
	early    bool      // the message is an echo, and a sync is under way
	origin   *delivery // the message that led to it, also through a sync or one timer
	synced   []shape   // the kinds of files that it has synced so far, or whose Env.Sync it handles
}

// describe is a message as reports show it.
func describe[M any](body []byte) string {
	message := new(M)
	if json.Unmarshal(body, message) == nil {
		for _, form := range []any{*message, message} {
			if text, prints := form.(fmt.Stringer); prints {
				return fmt.Sprintf("%.*s", shownBody, text)
			}
		}
	}
	return fmt.Sprintf("%.*s", shownBody, body)
}

func (m *machine[M]) send(to string, body []byte, s shape) {
	r := m.run
	r.lastMessage++
	r.storm.sent()
	p := packet{id: r.lastMessage, from: m.env.Name, to: to, body: body}
	if r.record != nil {
		r.record.sent(p, describe[M](body), m.cause.origin)
	}
	if m.doomed {
		r.record.lose(p.id, "lost in its sender's crash")
		return
	}
	if r.nemesis.drops(p.from, to) {
		r.record.lose(p.id, "lost in a partition")
		return
	}
	out := outgoing{to: to, kind: s}
	if !r.faultsOver() {
		out.fate = r.noise.fate(p.from, to)
		r.strikeRound(p, s, m.cause, &out.fate)
	}
	if r.culprit == "" && r.world.Diverged() != nil {
		r.culprit = fmt.Sprintf("There, %s sends to %s: %.*s\n", p.from, to, shownBody, body)
	}
	r.scout.sent(p.from, &out, m.cause)
	f := out.fate
	r.applied.addFate(f)
	if r.narrating && f != (fate{}) {
		r.narrate("fault", fmt.Sprintf("message from %s to %s %v: %s", p.from, to, f, describe[M](body)))
	}
	switch {
	case f.lost:
		r.record.lose(p.id, "lost by a message fault")
	case r.unreliable && !r.faultsOver():
		m.transmitUnreliably(p)
	default:
		if f != (fate{}) {
			r.fates[p.id] = f
		}
		m.transmit(p)
	}
}

// transmitUnreliably gives plans with the setting "unreliable" the message faults that they were saved with.
func (m *machine[M]) transmitUnreliably(p packet) {
	const lose, duplicate, delay, odds = 0, 1, 2, 50
	mishap := m.luck.Intn(odds)
	if mishap == duplicate || mishap == delay {
		m.after(time.Duration(m.luck.Between(0, int64(usualLate))), func() { m.transmit(p) })
	}
	if mishap == lose {
		m.run.record.lose(p.id, "lost by a message fault")
	} else if mishap != delay {
		m.transmit(p)
	}
}

func (m *machine[M]) transmit(p packet) {
	if p.to == m.env.Name {
		m.after(0, func() { m.arrive(p) })
		return
	}
	l := m.links[p.to]
	// A stream to a host that lost power would swallow one more message, long after the fault.
	if l != nil && l.up && m.run.faultsOver() && l.life != m.run.world.Node(p.to).Life() {
		m.out.Closes = append(m.out.Closes, l.session)
		l = nil
	}
	if l == nil {
		m.lastDial++
		l = &link{session: m.lastDial | node.Dialled}
		m.links[p.to], m.peers[l.session] = l, p.to
		m.out.Dials = append(m.out.Dials, node.Dial{Session: l.session, Link: wire.Raft, Addr: p.to + port})
	}
	if l.up {
		frame := wire.Frame{Link: wire.Raft, Body: p.body}
		frame.Head.Opaque = int32(p.id)
		m.out.Send(l.session, frame)
	} else if len(l.queued) < maxQueued || m.run.faultsOver() {
		l.queued = append(l.queued, p)
	} else {
		m.run.record.lose(p.id, fmt.Sprintf("lost: %d messages already wait for the connection", maxQueued))
	}
}

// arrive takes a message off the network. A late one waits outside both nodes, so it outlives their crashes.
func (m *machine[M]) arrive(p packet) {
	f := m.run.fates[p.id]
	delete(m.run.fates, p.id)
	if f.again > 0 {
		m.run.deliverLater(p, f.late+f.again)
	}
	switch {
	case f.held != notHeld:
		m.run.holdForRival(p, f)
	case f.late > 0:
		m.run.deliverLater(p, f.late)
	default:
		m.deliver(p)
	}
}

func (r *run[M]) deliverLater(p packet, d time.Duration) {
	r.record.hold(p.id)
	r.world.At(min(r.world.Now()+int64(d), int64(r.faultsEnd)), func() {
		if m := r.machine(p.to); m != nil {
			m.inbox = append(m.inbox, p)
			r.world.Wake(p.to)
		}
	})
}

func (m *machine[M]) deliver(p packet) {
	var message M
	err := json.Unmarshal(p.body, &message)
	invariant.That(err == nil, "a message must survive encoding/json, so it can hold no interface: %v", err)
	if m.awake() {
		origin := m.run.record.delivered(p.id)
		changes, early := m.changes, p.echo && len(m.syncs) > 0
		c := cause{from: p.from, reaction: true, early: early, origin: origin}
		m.handle(input{id: p.id, from: p.from, body: p.body}, c, func() { m.user.Receive(p.from, message) })
		m.run.heard(p)
		if m.changes > changes {
			m.offerCopy(p)
		}
	}
}
