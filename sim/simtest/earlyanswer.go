package simtest

import (
	"fmt"
	"time"

	"lockstep/internal/prng"
)

// A server that gets a request again while the sync for the first is under way may find it in its memory, and
// answer too early. That window is too short for a random copy, so these faults aim at it.

const (
	// One seed in earlyAnswerShare has them.
	earlyAnswerShare = 5
	// syncingKind is the shape of every message that gives the cue onSyncing.
	syncingKind = ^shape(0)
)

// earlyAnswers draws faults that come on top of a seed's episodes. They have a source of their own, and cut
// the power only after an early answer. So they take no bug from the episodes.
func (c cast) earlyAnswers(seed uint64) (list []strike) {
	if seed%earlyAnswerShare != 0 || !c.allows(MessageFaults) || !c.allows(PowerLoss) {
		return nil
	}
	d := drawing{cast: c, rnd: prng.New(prng.Hash(seed, prng.HashString("early answers")))}
	for at := warmUp / 2; at < c.duration; at += d.long() {
		for i, s := range d.repeatWhileSyncing() {
			s.at, s.then = at, i > 0
			list = append(list, s)
		}
	}
	return list
}

// repeatWhileSyncing repeats requests at once, and cuts the power of a server that answers the copy.
func (d drawing) repeatWhileSyncing() []strike {
	copies := strike{effect: repeatAlike, on: onSyncing, arg: int64(time.Microsecond), lasts: time.Second}
	loss := strike{effect: powerLoss, on: onEarlyAnswer, nth: d.nth(), arg: -1, left: []target{actor}, lasts: atOnce}
	if len(d.servers) == 1 {
		return []strike{copies, loss}
	}
	// Other replicas would hide the loss. So the followers lose the write too, and whoever got the answer acts on it and goes.
	const toAct = 50 * time.Millisecond
	loss.left, loss.lasts = []target{actor, follower, follower2}, 2*toAct
	return []strike{copies, loss, {effect: powerLoss, left: []target{peer}, after: toAct, lasts: d.long()}}
}

// offerCopy gives the cue onSyncing for a message whose handler has written, and delivers the copy that a fault asks for.
func (m *machine[M]) offerCopy(p packet) {
	r := m.run
	if p.echo || len(m.syncs) == 0 || !r.scout.isServer(p.to) {
		return
	}
	handled := outgoing{kind: syncingKind}
	r.nemesis.cue([]cue{onSyncing}, p.to, &handled)
	if handled.fate.again == 0 {
		return
	}
	r.applied.addFate(handled.fate)
	if r.narrating {
		r.narrate("fault", fmt.Sprintf("message from %s to %s %v: %s", p.from, p.to, handled.fate, describe[M](p.body)))
	}
	p.echo = true
	r.deliverLater(p, handled.fate.again)
}
