package simtest

import (
	"slices"
	"time"

	"lockstep/internal/prng"
)

// atOnce is how long a node stays down that is restarted at once.
const atOnce = time.Millisecond

// drawing draws the strikes of one seed, as a series of episodes.
type drawing struct {
	cast
	rnd   *prng.Source
	kinds []Fault
	theme *episode // may be nil
}

// episode draws a chain of strikes.
type episode struct {
	draw  func(drawing) []strike
	needs []Fault // one of these
	likes []Fault // a seed with this theme has one of these too
}

var (
	killing   = []Fault{Crash, PowerLoss}
	silencing = []Fault{Crash, PowerLoss, Partition, Partition, Pause}
	ofNodes   = []Fault{Crash, PowerLoss, Partition, Pause, ClockFaults, SlowDisk, DiskErrors}

	ofOutages = []Fault{Crash, PowerLoss, Partition}

	ofMessages = []Fault{MessageFaults}
	ofLinks    = []Fault{Partition}
	ofClocks   = []Fault{ClockFaults}
)

// An episode that is listed twice is drawn twice as often.
var episodes = []episode{
	{drawing.restarts, killing, nil},
	{drawing.huntLeaders, silencing, nil},
	{drawing.kindOfMessages, ofMessages, silencing},
	{drawing.crashRecovery, killing, nil},
	{drawing.deposeLeader, silencing, ofLinks},
	{drawing.amnesia, killing, nil},
	{drawing.singleMessages, ofMessages, nil},
	{drawing.blackout, killing, []Fault{PowerLoss}},
	{drawing.jump, ofClocks, nil},
	{drawing.cued, ofNodes, nil},
	{drawing.slowLink, ofLinks, nil},
	{drawing.favourLaggard, silencing, nil},
	{drawing.expireLease, ofLinks, ofClocks},
	{drawing.huntLeaders, silencing, ofMessages},
	{drawing.kindOfMessages, ofMessages, ofLinks},
	{drawing.duel, ofLinks, ofMessages},
	{drawing.expireLease, ofLinks, ofClocks},
	{drawing.loseUnsynced, []Fault{PowerLoss}, nil},
	{drawing.failWrites, []Fault{DiskErrors}, killing},
	{drawing.blind, ofNodes, nil},
	{drawing.replayToDeposed, ofMessages, ofLinks},
	{drawing.stepWhileDeposed, ofClocks, ofLinks},
	{drawing.lateReply, ofMessages, ofLinks},
	{drawing.replayToDeposed, ofMessages, ofLinks},
}

func (d drawing) has(k Fault) bool { return slices.Contains(d.kinds, k) }

// among are those of some kinds that the seed uses.
func (d drawing) among(kinds []Fault) []Fault {
	return slices.DeleteFunc(slices.Clone(kinds), func(k Fault) bool { return !d.has(k) })
}

func (d drawing) usable() []episode {
	return slices.DeleteFunc(slices.Concat(episodes, extraEpisodes), func(e episode) bool { return len(d.among(e.needs)) == 0 })
}

func (d drawing) strikes() (list []strike) {
	usable := d.usable()
	if len(usable) == 0 {
		return nil
	}
	gap := oneOf(d.rnd, time.Second, 2*time.Second, 3*time.Second)
	at := warmUp + millis(d.rnd, 0, min(gap, d.duration)/2)
	if d.rnd.Chance(1, 4) { // for first starts, first elections, and protocols that decide once
		at = 0
	}
	if d.has(ClockFaults) && d.rnd.Chance(2, 3) {
		list = d.drifts(at)
	}
	overlap := d.rnd.Chance(1, 2) // faults that pile up find some bugs, and hide those that need progress
	end := warmUp + d.duration
	endsInOutage := d.tolerant && len(d.among(ofOutages)) > 0 && d.rnd.Chance(1, 2)
	if endsInOutage {
		end -= d.outageSpan() + millis(d.rnd, d.duration/50, d.duration/5)
	}
	for at < end {
		e := oneOf(d.rnd, usable...)
		if d.theme != nil && d.rnd.Chance(4, 5) {
			e = *d.theme
		}
		var undisturbed time.Duration
		for i, s := range e.draw(d) {
			if s.effect == repeat { // the next episode would end its scene before the copies arrive
				undisturbed = s.lasts + time.Duration(s.arg)
			}
			s.at, s.then = at, i > 0
			s.heal = s.heal || i == 0 && len(list) > 0 && !overlap
			list = append(list, s)
		}
		at += max(undisturbed, millis(d.rnd, gap/2, gap*3/2))
	}
	if endsInOutage {
		list = append(list, d.outage(end)...)
	}
	return list
}

// spell is how long a fault lasts: shorter than a usual time-out, or longer than several.
func (d drawing) spell() time.Duration {
	return oneOf(d.rnd, millis(d.rnd, 10*time.Millisecond, 400*time.Millisecond), millis(d.rnd, 100*time.Millisecond, 1500*time.Millisecond), d.long())
}

func (d drawing) long() time.Duration {
	return millis(d.rnd, time.Second, max(3*time.Second, d.duration/2))
}

// lag is the time from a cue to its fault: none, one message, one round trip, or a few more.
func (d drawing) lag() time.Duration {
	return oneOf(d.rnd, 0, 0, 0, 400*time.Microsecond, millis(d.rnd, time.Millisecond, 10*time.Millisecond), millis(d.rnd, 0, 200*time.Millisecond))
}

// nth says which of the cues fires a strike.
func (d drawing) nth() int { return 1 + d.rnd.Intn(oneOf(d.rnd, 1, 4, 12)) }

// fault draws a fault of one of some kinds.
func (d drawing) fault(kinds []Fault, victims ...target) strike {
	s := strike{left: victims, lasts: d.spell()}
	switch oneOf(d.rnd, d.among(kinds)...) {
	case Crash:
		s.effect = crash
	case PowerLoss:
		s.effect, s.arg = powerLoss, oneOf[int64](d.rnd, 0, -1)
	case Pause:
		s.effect = pause
	case ClockFaults:
		s.effect, s.arg = drift, d.rnd.Between(-faultDriftPPM, faultDriftPPM-1)|1
		if d.rnd.Chance(1, 2) {
			most := oneOf[int64](d.rnd, 2_000, 59_999)
			s.effect, s.arg, s.lasts = wallStep, d.rnd.Between(-most, most)|1, 0
		}
	case SlowDisk:
		s.effect = diskStall
		if d.rnd.Chance(1, 2) {
			s.effect, s.arg = diskSlow, d.rnd.Between(2, 100)
		}
	case DiskErrors:
		s.effect = oneOf(d.rnd, diskFull, diskEIO)
	default:
		d.partition(&s)
	}
	return s
}

// partition parts the victims from the other servers. A client is on either side, or reaches both.
func (d drawing) partition(s *strike) {
	s.effect, s.right = oneOf(d.rnd, drop, drop, cut), []target{rest}
	if len(d.servers) > 3 && d.rnd.Chance(1, 2) {
		s.left = append(s.left, target(oneOf(d.rnd, d.servers...)))
	}
	if d.rnd.Chance(1, 2) {
		for _, client := range d.clients {
			if side := oneOf(d.rnd, &s.left, &s.right, nil); side != nil {
				*side = append(*side, target(client))
			}
		}
	}
	if len(d.servers) == 1 && len(d.clients) > 1 && d.rnd.Chance(2, 3) { // the server has only clients to lose
		s.right = []target{oneOf(d.rnd, peer, peer, target(oneOf(d.rnd, d.clients...)))}
	}
	s.oneWay = d.rnd.Chance(1, 5)
	if s.oneWay && d.rnd.Chance(1, 2) {
		s.left, s.right = s.right, s.left
	}
}

// restart is a crash that is over at once.
func (d drawing) restart(victims ...target) strike {
	s := d.fault(killing, victims...)
	s.lasts = atOnce
	return s
}

func (s strike) when(on cue, nth int, after time.Duration) strike {
	s.on, s.nth, s.after = on, nth, after
	return s
}

// blind strikes any servers at any time.
func (d drawing) blind() []strike {
	var victims []target
	for _, name := range some(d.rnd, d.servers, oneOf(d.rnd, 1, 1+d.rnd.Intn(len(d.servers)))) {
		victims = append(victims, target(name))
	}
	return []strike{d.fault(ofNodes, victims...)}
}

// cued strikes a node just after it has done something.
func (d drawing) cued() []strike {
	return []strike{d.fault(ofNodes, oneOf(d.rnd, actor, actor, peer)).when(oneOf(d.rnd, cues...), d.nth(), d.lag())}
}

// deposeLeader silences the leader for long enough to be replaced.
func (d drawing) deposeLeader() []strike {
	s := d.fault(silencing, leader)
	s.lasts = d.long()
	if d.rnd.Chance(1, 2) {
		s = s.when(oneOf(d.rnd, onSend, onWrite, onAnswer), d.nth(), d.lag())
		s.of = leader
	}
	return []strike{s}
}

// huntLeaders silences each new leader as it takes office, and often lets the one before come back.
func (d drawing) huntLeaders() []strike {
	list := d.deposeLeader()
	for range 1 + d.rnd.Intn(4) {
		s := d.fault(silencing, actor).when(onElected, 1, d.lag())
		s.lasts, s.heal = d.long(), d.rnd.Chance(3, 4)
		list = append(list, s)
	}
	return list
}

// amnesia restarts the voters just after an election that one server has missed. The winner is gone, and that server is back.
func (d drawing) amnesia() []strike {
	absent := d.fault(killing, leader)
	absent.lasts = d.long()
	winner := d.fault(silencing, actor).when(onElected, 1, 0)
	winner.heal = true
	return []strike{absent, winner, d.restart(others)}
}

// favourLaggard lets a follower fall behind, and brings it back as the leader goes.
func (d drawing) favourLaggard() []strike {
	laggard, s := d.fault(silencing, oneOf(d.rnd, follower, follower2)), d.fault(silencing, leader)
	laggard.lasts, s.lasts = d.long(), d.long()
	s = s.when(oneOf(d.rnd, onAnswer, onSend), 1+d.rnd.Intn(40), d.lag())
	s.heal = true
	return []strike{laggard, s}
}

// restarts restarts several nodes, each just after it has told another something.
func (d drawing) restarts() (list []strike) {
	on := oneOf(d.rnd, onRareSend, onRareSend, onSend, onAnswer, onRole)
	for range 1 + d.rnd.Intn(5) {
		list = append(list, d.restart(actor).when(on, d.nth(), 0))
	}
	return list
}

// crashRecovery crashes a node between two disk operations, and again while it recovers.
func (d drawing) crashRecovery() []strike {
	list := []strike{d.restart(actor).when(oneOf(d.rnd, onWrite, onRareWrite), d.nth(), 0)}
	for range d.rnd.Intn(4) {
		s := d.restart(actor).when(onWrite, 1+d.rnd.Intn(6), 0)
		if d.rnd.Chance(1, 4) {
			s = s.when(onStart, 1, d.lag())
		}
		s.of = previous
		list = append(list, s)
	}
	return list
}

// blackout crashes all servers, or all but one, just after a promise.
func (d drawing) blackout() []strike {
	s := d.fault(killing, oneOf(d.rnd, all, all, others)).when(oneOf(d.rnd, onAnswer, onAnswer, onSend, onWrite), d.nth(), 0)
	s.lasts = oneOf(d.rnd, atOnce, atOnce, s.lasts)
	return []strike{s}
}

// loseUnsynced cuts the power of a node, or of all, when it has spoken before its sync.
func (d drawing) loseUnsynced() []strike {
	s := strike{effect: powerLoss, arg: oneOf[int64](d.rnd, -1, -1, 0), left: []target{oneOf(d.rnd, actor, actor, all)}, lasts: oneOf(d.rnd, atOnce, d.spell())}
	return []strike{s.when(onUnsyncedSend, d.nth(), oneOf(d.rnd, 0, 0, time.Millisecond))}
}

// failWrites breaks disks, and then restarts their nodes, which must not have promised what they could not write.
func (d drawing) failWrites() []strike {
	victims := oneOf(d.rnd, leader, follower, all)
	list := []strike{d.fault([]Fault{DiskErrors}, victims)}
	if len(d.among(killing)) > 0 {
		s := d.restart(oneOf(d.rnd, previous, all)).when(oneOf(d.rnd, onSend, onAnswer), d.nth(), d.lag())
		s.heal = true
		list = append(list, s)
	}
	return list
}

// singleMessages loses some messages, or delivers them long after their senders have moved on.
func (d drawing) singleMessages() (list []strike) {
	on := oneOf(d.rnd, messageCues...)
	for range 1 + d.rnd.Intn(6) {
		s := strike{effect: oneOf(d.rnd, delayMessage, delayMessage, repeatMessage, loseMessage), on: on, nth: d.nth()}
		if s.effect != loseMessage {
			s.arg = int64(d.spell())
		}
		list = append(list, s)
	}
	return list
}

// kindOfMessages loses, delays or repeats all messages of one kind, often those of an election.
func (d drawing) kindOfMessages() (list []strike) {
	s := strike{effect: oneOf(d.rnd, delayAlike, delayAlike, repeatAlike, loseAlike), on: oneOf(d.rnd, messageCues...), nth: d.nth(), lasts: d.long()}
	if s.effect != loseAlike {
		s.arg = int64(oneOf(d.rnd, d.spell(), millis(d.rnd, 200*time.Millisecond, time.Second)))
	}
	if len(d.servers) > 1 && len(d.among(silencing)) > 0 && d.rnd.Chance(1, 2) {
		list, s.on, s.nth = d.deposeLeader(), onRareSend, 1+d.rnd.Intn(2*len(d.servers))
	}
	return append(list, s)
}

// jump steps wall clocks, each just after a message.
func (d drawing) jump() (list []strike) {
	for range 1 + d.rnd.Intn(3) {
		step := d.rnd.Between(1000, oneOf[int64](d.rnd, 5_000, 60_000)) * oneOf[int64](d.rnd, 1, -1)
		s := strike{effect: wallStep, left: []target{oneOf(d.rnd, leader, actor, all, follower)}, arg: step}
		list = append(list, s.when(onSend, d.nth(), 0))
	}
	if len(d.among(silencing)) > 0 && d.rnd.Chance(1, 2) {
		list = append(d.deposeLeader(), list...)
	}
	return list
}

// duel cuts two servers off from each other while both reach the rest, so that they compete for its votes.
func (d drawing) duel() []strike {
	rivals := oneOf(d.rnd, [2]target{leader, follower}, [2]target{leader, follower2}, [2]target{follower, follower2})
	list := []strike{{effect: drop, lasts: d.long(), left: rivals[:1], right: rivals[1:]}}
	if rivals[0] != leader {
		s := d.fault(silencing, leader)
		s.lasts = millis(d.rnd, 300*time.Millisecond, time.Second)
		list = append(list, s)
	}
	if d.has(MessageFaults) && d.rnd.Chance(2, 3) {
		s := strike{effect: oneOf(d.rnd, delayAlike, delayAlike, repeatAlike), lasts: d.long(), arg: int64(millis(d.rnd, 50*time.Millisecond, time.Second))}
		list = append(list, s.when(onRareSend, 1+d.rnd.Intn(2*len(d.servers)), 0))
	}
	return list
}

// slowLink delays one link, or all of one node, or breaks one link and leaves the others.
func (d drawing) slowLink() []strike {
	s := strike{effect: delay, lasts: d.long(), left: []target{actor}, right: []target{oneOf(d.rnd, peer, peer, rest)}, oneWay: d.rnd.Chance(2, 3)}
	if d.rnd.Chance(1, 3) {
		s.effect = oneOf(d.rnd, drop, cut)
	} else {
		s.arg = int64(min(d.spell(), 1500*time.Millisecond))
	}
	return []strike{s.when(oneOf(d.rnd, messageCues...), d.nth(), 0)}
}

// drifts make each server's clock as fast or as slow as it may be, for the whole run.
func (d drawing) drifts(at time.Duration) (list []strike) {
	for _, name := range d.servers {
		list = append(list, strike{at: at, effect: drift, left: []target{target(name)}, arg: oneOf[int64](d.rnd, faultDriftPPM, -faultDriftPPM)})
	}
	return list
}

// expireLease cuts the leader off just after a message, for as long as a lease may last.
func (d drawing) expireLease() []strike {
	s := strike{left: []target{leader}, lasts: d.long(), of: leader}
	d.partition(&s)
	return []strike{s.when(onSend, d.nth(), 400*time.Microsecond)}
}
