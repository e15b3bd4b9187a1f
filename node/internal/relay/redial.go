package relay

import (
	"slices"
	"time"

	"lockstep/node"
)

// When a master dies, all its tunnels want a new connection, and thousands of dials would hold up the few
// sends. So tunnels without a held send redial in rounds. A round that is not full delays nobody.
const (
	redialsPerRound = 64
	// unreachedRound is the length of a round while no dial succeeds. Otherwise a round takes a tick.
	unreachedRound = 200 * time.Millisecond
	// sendsFirstTime is the longest that held sends put off the second round at a new master.
	// It is below rejoinTime, which is all that other proxies allow for.
	sendsFirstTime = 200 * time.Millisecond
	// lastChance is how long before a held request expires its tunnel stops waiting for a round.
	lastChance = 500 * time.Millisecond
)

// redials are the rounds of one target.
type redials struct {
	began   node.Time // the current round
	count   int       // its dials
	waiting []*tunnel // for a later round, oldest first
	// reached says that a dial has succeeded since a connection last broke or the target changed.
	reached    bool
	sendsFirst node.Time // end of the sendsFirstTime
	// rejoined is the end of the rejoinTime of the tunnels that had to wait.
	rejoined node.Time
}

// redialTurn is a tunnel's place in the rounds.
type redialTurn uint8

const (
	turnNone redialTurn = iota
	turnAwaited
	turnGranted
)

func (d *redials) roundOver(now node.Time) bool {
	if d.reached {
		return now >= d.began.Add(tick)
	}
	return now >= d.began.Add(unreachedRound)
}

// retargeted begins anew. The tunnels ask for their turn again.
func (d *redials) retargeted(now node.Time) {
	for _, t := range d.waiting {
		t.turn = turnNone
	}
	*d = redials{began: now, sendsFirst: now.Add(sendsFirstTime)}
}

// takeTurn reports whether the tunnel may dial now. If not, a later round wakes it.
func (t *tunnel) takeTurn() bool {
	r, d := t.relay, &t.target.redials
	if t.turn == turnGranted {
		t.turn = turnNone
		return true
	}
	if !t.used || t.target.Group == "" || t.awaitsFirstSend() {
		return true
	}
	if len(d.waiting) == 0 && d.roundOver(r.now) {
		d.began, d.count = r.now, 0
	}
	if len(d.waiting) == 0 && d.count < redialsPerRound {
		d.count++
		return true
	}
	if t.turn == turnNone {
		t.turn, d.waiting = turnAwaited, append(d.waiting, t)
		r.due = min(r.due, r.now.Add(tick))
	}
	return false
}

// awaitsFirstSend reports a tunnel that has a send, and whose connection has yet to accept one.
func (t *tunnel) awaitsFirstSend() bool {
	return !t.writable && (t.flying[classSend] > 0 || slices.ContainsFunc(t.held, (*request).isSend))
}

// settleRedials begins a target's next round if that is due.
func (r *Relay) settleRedials(g *Target) {
	d := &g.redials
	if len(d.waiting) == 0 {
		return
	}
	r.due = min(r.due, r.now.Add(tick))
	d.rejoined = r.rejoinEnd()
	if d.reached {
		d.waiting = slices.DeleteFunc(d.waiting, func(t *tunnel) bool {
			urgent := slices.ContainsFunc(t.held, func(q *request) bool { return q.expires.Sub(r.now) < lastChance })
			if urgent {
				t.grantTurn()
			}
			return urgent
		})
	}
	if !d.roundOver(r.now) {
		return
	}
	holdsSend := func(t *tunnel) bool { return t.target == g && t.awaitsFirstSend() }
	if r.now < d.sendsFirst && slices.ContainsFunc(r.tunnels, holdsSend) {
		return
	}
	d.began, d.count = r.now, min(len(d.waiting), redialsPerRound)
	for _, t := range d.waiting[:d.count] {
		t.grantTurn()
	}
	d.waiting = slices.Delete(d.waiting, 0, d.count)
}

// grantTurn wakes a waiting tunnel, unless it has dialled for a send or was removed meanwhile.
func (t *tunnel) grantTurn() {
	r := t.relay
	t.turn = turnNone
	exists := t.index < len(r.tunnels) && r.tunnels[t.index] == t
	if exists && t.upstream == 0 {
		t.turn = turnGranted
		r.touch(t)
	}
}

func (r *Relay) rejoinEnd() node.Time { return r.now.Add(min(rejoinTime, r.config.Hold/2)) }

// groupsWhole is when the master may be taken to know all members of its consumer groups again.
func (t *tunnel) groupsWhole() node.Time { return max(t.rejoined, t.target.redials.rejoined) }
