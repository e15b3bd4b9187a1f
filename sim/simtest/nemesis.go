package simtest

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"lockstep/sim"
)

// crashLag is the time between a node's last step and the end of its process. In it, the
// connections come up that the node's last messages wait for.
const crashLag = time.Millisecond

// nemesis carries out the strikes of a plan.
type nemesis struct {
	world            *sim.World
	servers, clients []string
	end              time.Duration // of the faults
	scout            *scout
	disks            *disks
	doom             func(node string)

	strikes []*aimed
	active  []*injected
	lasting []lasting
}

// aimed is a strike of the plan, and what has become of it.
type aimed struct {
	strike
	before             *aimed
	due                bool       // its time has come
	seen               []sighting // cues
	fired, hit, healed bool
	firedAt            time.Duration
	kind               shape // of the message that gave the cue
	actor, other       string
	victim             string
	refused            bool        // it was to stay, and the test did not tolerate that
	repeated           [][2]string // senders and receivers whose messages it repeats
	repeatsUntil       time.Duration
	underWay           bool          // it has fired, and its damage is still to come
	doneAt             time.Duration // from then on, the next strike of its chain may fire
	missed             string        // why it may have had no effect although it fired
}

// injected is an engine's fault that a strike has made.
type injected struct {
	*sim.Fault
	drops [][2]string // senders and receivers
	stays bool
}

// load takes the strikes out of a plan, and returns the plan for the engine.
func (n *nemesis) load(plan *sim.Plan) (*sim.Plan, error) {
	plain := *plan
	plain.Faults = nil
	before := &aimed{fired: true}
	for _, f := range plan.Faults {
		if f.Kind != sim.Action {
			plain.Faults = append(plain.Faults, f)
			continue
		}
		s, err := parseStrike(f, slices.Concat(n.servers, n.clients))
		if err != nil {
			return nil, fmt.Errorf("%s: %w", sim.FormatFault(f), err)
		}
		before = &aimed{strike: s, before: before}
		n.strikes = append(n.strikes, before)
	}
	return &plain, nil
}

func (n *nemesis) start(w *sim.World) {
	n.world = w
	for _, a := range n.strikes {
		w.At(int64(a.at), func() {
			a.due = true
			n.fireTimed()
		})
	}
}

func (n *nemesis) now() time.Duration { return time.Duration(n.world.Now()) }

// open reports whether a fault that begins now can also end before the last phase.
func (n *nemesis) open() bool { return n.now()+crashLag < n.end }

func (a *aimed) waiting() bool { return a.due && !a.fired && (!a.then || a.before.done()) }

func (a *aimed) done() bool { return a.fired && !a.underWay }

// fireTimed fires the strikes that wait for no cue.
func (n *nemesis) fireTimed() {
	for _, a := range n.strikes {
		if a.waiting() && a.on == onTime && n.open() {
			if a.then {
				a.actor, a.other = a.before.actor, a.before.other
			}
			n.fire(a, nil)
		}
	}
}

// outgoing is a message that is being sent.
type outgoing struct {
	to   string
	kind shape
	fate fate
}

// strikesKind reports whether the strike now touches all messages of a kind.
func (a *aimed) strikesKind(kind shape, now time.Duration) bool {
	return a.fired && !a.healed && a.kind == kind && a.effect.ofKind() && (a.lasts == 0 || now < a.firedAt+a.lasts)
}

// repeats reports whether the strike now repeats the messages from one node to another.
func (a *aimed) repeats(from, to string, now time.Duration) bool {
	return now < a.repeatsUntil && !a.healed && slices.Contains(a.repeated, [2]string{from, to})
}

// cue tells what a node has just done. m is nil unless it has sent a message.
func (n *nemesis) cue(what []cue, node string, m *outgoing) {
	if !n.open() {
		return
	}
	// Backwards, so that one cue fires no two strikes of a chain.
	for _, a := range slices.Backward(n.strikes) {
		if m != nil && (a.strikesKind(m.kind, n.now()) || a.repeats(node, m.to, n.now())) {
			a.touch(&m.fate)
		}
		if !a.waiting() || !slices.Contains(what, a.on) {
			continue
		}
		if a.of != "" && !slices.Contains(n.resolve(a, []target{a.of}, nil), node) {
			continue
		}
		a.seen = append(a.seen, sighting{n.now(), node})
		if len(a.seen) >= a.nth {
			a.actor = node
			if m != nil {
				a.other = m.to
			}
			n.fire(a, m)
			n.fireTimed()
		}
	}
}

func (n *nemesis) fire(a *aimed, m *outgoing) {
	if a.heal {
		for _, earlier := range n.strikes {
			earlier.healed = earlier.fired
		}
		for _, x := range n.active {
			if x.Kind != sim.ClockDrift && !x.stays { // a drift stops nobody, and only matters after a while
				x.drops = nil
				n.world.At(n.world.Now(), func() { n.takeBack(x) })
			}
		}
	}
	a.fired, a.firedAt, a.doneAt = true, n.now(), n.now()
	if a.effect.ofMessage() {
		a.hit, a.victim = true, a.actor
		a.kind = m.kind
		a.touch(&m.fate)
		return
	}
	left, right := n.sides(a)
	if len(left) == 0 || a.right != nil && len(right) == 0 {
		return
	}
	a.victim = left[0]
	switch {
	case a.effect.damages():
		n.disks.damageSoon(a, left)
	case a.after == 0:
		n.hit(a, left, right)
	default:
		n.world.At(int64(n.now()+a.after), func() { n.hit(a, left, right) })
	}
}

// hit may run inside a handler, or inside a disk operation. It stops the victims' messages at
// once, and leaves the rest to an event of its own.
func (n *nemesis) hit(a *aimed, left, right []string) {
	if a.effect == drift { // drifts would add up beyond the stated bound
		left = slices.DeleteFunc(left, n.drifts)
	}
	if !n.open() || len(left) == 0 {
		return
	}
	if a.effect == failedSync {
		n.disks.failNextSyncs(a, left)
		return
	}
	x, at := &injected{Fault: a.fault(left, right), stays: a.stay}, n.now()
	if a.effect == repeat {
		a.hit, a.repeated, a.repeatsUntil = true, x.Pairs(), at+cmp.Or(a.lasts, n.end)
		return
	}
	if a.effect == drop {
		x.drops = x.Pairs()
	}
	if x.Kind.Kills() {
		at += crashLag
		for _, name := range left {
			n.doom(name)
		}
	}
	if x.Kind.Lasts() {
		x.For = int64(min(cmp.Or(a.lasts, n.end), n.end-at))
		n.active = append(n.active, x)
	}
	if a.stay {
		x.For = 0
		servers := slices.DeleteFunc(slices.Clone(left), func(name string) bool { return !n.scout.isServer(name) })
		n.lasting = append(n.lasting, lasting{x.Fault, a, servers})
	}
	a.hit = true
	n.world.At(int64(at), func() { n.inject(x.Fault) })
}

func (n *nemesis) inject(f *sim.Fault) {
	if err := n.world.InjectFlushed(f); err != nil {
		n.world.Fail("", "plan", err.Error())
	}
}

func (n *nemesis) takeBack(x *injected) {
	switch {
	case x.Fired > 0:
		n.world.EndFault(x.Fault)
	case x.Kind.Kills(): // its victims are doomed already
		x.For = 1
	}
}

func (n *nemesis) drifts(node string) bool {
	return slices.ContainsFunc(n.active, func(x *injected) bool {
		return x.Kind == sim.ClockDrift && !x.Ended && slices.Contains(x.Nodes, node)
	})
}

// drops reports whether a partition loses the messages from one node to another.
func (n *nemesis) drops(from, to string) bool {
	n.active = slices.DeleteFunc(n.active, func(x *injected) bool { return x.Ended })
	return slices.ContainsFunc(n.active, func(x *injected) bool { return slices.Contains(x.drops, [2]string{from, to}) })
}

// sides are the nodes that a strike's targets stand for now.
func (n *nemesis) sides(a *aimed) (left, right []string) {
	if slices.Contains(a.left, rest) {
		right = n.resolve(a, a.right, nil)
		return n.resolve(a, a.left, right), right
	}
	left = n.resolve(a, a.left, nil)
	if a.right != nil {
		return left, n.resolve(a, a.right, left)
	}
	var servers []string
	for _, name := range left {
		if !slices.Contains(n.servers, name) { // only the network's faults touch a client
			name = n.scout.leader(n.servers)
		}
		if !slices.Contains(servers, name) {
			servers = append(servers, name)
		}
	}
	return servers, nil
}

// resolve lists the nodes of some targets, except those that are taken.
func (n *nemesis) resolve(a *aimed, targets []target, taken []string) (nodes []string) {
	add := func(names ...string) {
		for _, name := range names {
			if !slices.Contains(taken, name) && !slices.Contains(nodes, name) {
				nodes = append(nodes, name)
			}
		}
	}
	leads := n.scout.leader(slices.Concat(n.servers, n.clients))
	for _, t := range targets {
		switch t {
		case leader:
			add(leads)
		case follower:
			add(n.scout.followers()[0])
		case follower2:
			followers := n.scout.followers()
			add(followers[len(followers)-1])
		case rareRole:
			add(n.scout.rarestFollower())
		case actor:
			add(cmp.Or(a.actor, leads))
		case peer:
			add(cmp.Or(a.other, n.scout.lastTo[cmp.Or(a.actor, leads)], n.scout.followers()[0]))
		case previous:
			add(cmp.Or(a.before.victim, leads))
		case others:
			add(slices.DeleteFunc(slices.Clone(n.servers), func(s string) bool { return s == cmp.Or(a.actor, leads) })...)
		case all:
			add(n.servers...)
		case rest:
			add(n.servers...)
			if len(nodes) == 0 {
				add(n.clients...)
			}
		default:
			if word, byRole := strings.CutPrefix(string(t), rolePrefix); byRole {
				add(n.scout.withRole(word)...)
			} else {
				add(string(t))
			}
		}
	}
	return nodes
}

// idle lists the strikes that had no effect.
func (n *nemesis) idle() (list []string) {
	for _, a := range n.strikes {
		if !a.hit {
			list = append(list, sim.FormatFault(a.entry())+": "+cmp.Or(a.missed, "did not fire"))
		} else if a.refused {
			list = append(list, sim.FormatFault(a.entry())+": the test does not tolerate it")
		}
	}
	return list
}

// struckBefore reports whether a strike fired before a time.
func (n *nemesis) struckBefore(at time.Duration) bool {
	return slices.ContainsFunc(n.strikes, func(a *aimed) bool { return a.fired && a.firedAt < at })
}

// anchored are the strikes that fired, each waiting from the millisecond in which it did. They
// make the same run, and none depends on the one before it unless both fired together.
func (n *nemesis) anchored() (entries []*sim.Fault) {
	for _, a := range n.strikes {
		s := a.strike
		s.at = max(a.at, a.firedAt.Truncate(time.Millisecond))
		s.then = a.then && a.before.doneAt >= s.at
		if a.on != onTime {
			s.of, s.nth = target(a.actor), 0
			for _, x := range a.seen {
				if x.at >= s.at && x.node == a.actor {
					s.nth++
				}
			}
		}
		if a.fired {
			entries = append(entries, s.entry())
		}
	}
	return entries
}
