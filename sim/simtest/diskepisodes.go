package simtest

import (
	"slices"
	"time"

	"lockstep/internal/prng"
)

// These episodes draw Test.ExtraFaults. Such a fault shows only when the server reads its disk again, so they
// bring their own crashes and power losses, whatever Test.Faults allows.

var (
	ofFailedSyncs = []Fault{FailedSync}
	ofBytes       = []Fault{ChangedByte, BadSector}
	ofEmptyDisks  = []Fault{EmptyDisk}
)

var extraEpisodes = []episode{
	{drawing.failSync, ofFailedSyncs, nil},
	{drawing.dropVotes, ofFailedSyncs, nil},
	{drawing.dropFullPage, ofFailedSyncs, nil},
	{drawing.failSyncsEverywhere, ofFailedSyncs, nil},
	{drawing.damageAndRestart, ofBytes, nil},
	{drawing.damageWhileOneLags, ofBytes, silencing},
	{drawing.emptyWhileOneLags, ofEmptyDisks, silencing},
	{drawing.emptyWhileOneLags, ofEmptyDisks, silencing},
	{drawing.emptyAfterPromise, ofEmptyDisks, silencing},
}

// beginExtra makes half of the seeds use the extra kinds, and returns the kinds that such a seed needs. Its choices
// have a source of their own, so the other half draw exactly what they would without Test.ExtraFaults.
func (d *drawing) beginExtra(seed uint64) (needed []Fault) {
	rnd := prng.New(prng.Hash(seed, prng.HashString("extra faults")))
	extra := slices.DeleteFunc(slices.Clone(extraFaults), func(k Fault) bool { return !slices.Contains(d.extra, k) })
	if len(extra) == 0 || (len(d.kinds) > 0 && rnd.Chance(1, 2)) {
		return nil
	}
	main := oneOf(rnd, extra...)
	d.kinds = append(d.kinds, extra...)
	d.theme = nil
	if rnd.Chance(4, 5) {
		themes := slices.DeleteFunc(slices.Clone(extraEpisodes), func(e episode) bool { return !slices.Contains(e.needs, main) })
		d.theme = new(oneOf(rnd, themes...))
		needed = some(rnd, d.among(d.theme.likes), 1)
	}
	return append(needed, main)
}

// failedSyncOf fails one sync, or all for a while, so that a second write to a page does not save the first.
// Mostly no page reaches the disk before the failure, because most syncs have only one.
func (d drawing) failedSyncOf(victims target) strike {
	return strike{effect: failedSync, left: []target{victims}, arg: oneOf[int64](d.rnd, 0, 0, 0, 0, 0, 1), lasts: oneOf(d.rnd, 0, d.spell())}
}

func (d drawing) powerLossOf(victims target) strike {
	return strike{effect: powerLoss, arg: oneOf[int64](d.rnd, -1, -1, 0), left: []target{victims}, lasts: oneOf(d.rnd, atOnce, atOnce, d.spell())}
}

// failSync fails a sync that a message is to follow, and cuts the power once the server has synced again and spoken.
// The next write to a dropped page saves it after all, so the power loss mostly comes at once.
func (d drawing) failSync() []strike {
	fail := d.failedSyncOf(actor).when(oneOf(d.rnd, onAckSync, onAckSync, onAckSync, onWrite, onRareWrite), d.nth(), 0)
	loss := d.powerLossOf(oneOf(d.rnd, actor, actor, all))
	loss = loss.when(oneOf(d.rnd, onResyncedSend, onResyncedSend, onResyncedSend, onSend), oneOf(d.rnd, 1, d.nth()), d.lag())
	loss.of = previous
	return []strike{fail, loss}
}

// dropFullPage fails the sync that ends a page of a log. Later records do not save that page, so the power
// loss can wait until the server has restarted, caught up and acknowledged more.
func (d drawing) dropFullPage() []strike {
	fail := strike{effect: failedSync, left: []target{actor}, on: onPageSync, nth: 1 + d.rnd.Intn(len(d.servers))}
	loss := d.powerLossOf(oneOf(d.rnd, actor, actor, all)).when(onResyncedSend, d.nth(), millis(d.rnd, 0, 400*time.Millisecond))
	loss.of = previous
	return []strike{fail, loss}
}

// failSyncsEverywhere fails the sync of one write on every replica, and cuts the power of all once it is acknowledged.
func (d drawing) failSyncsEverywhere() []strike {
	fail := d.failedSyncOf(all).when(onAckSync, d.nth(), 0)
	on := oneOf(d.rnd, onAnswer, onAnswer, onResyncedSend)
	if len(d.clients) == 0 {
		on = onResyncedSend
	}
	return []strike{fail, d.powerLossOf(all).when(on, d.nth(), oneOf(d.rnd, 0, 0, time.Millisecond))}
}

// dropVotes fails the syncs of an election that one server misses. The winner goes, the voters lose power, and that server is back.
func (d drawing) dropVotes() []strike {
	if len(d.servers) < 3 {
		return d.failSync()
	}
	absent := strike{effect: crash, left: []target{leader}, lasts: d.long()}
	fail := strike{effect: failedSync, left: []target{all}, lasts: absent.lasts}
	winner := d.silenceOf(actor).when(onElected, 1, 0)
	winner.heal = true
	return []strike{absent, fail, winner, d.powerLossOf(others)}
}

// damageOf draws damage of one of some kinds. If the test does not tolerate it on the first victim, it
// often goes on to all that it does tolerate, such as the server that is damaged already.
func (d drawing) damageOf(kinds []Fault, first target) strike {
	s := strike{effect: effect(oneOf(d.rnd, d.among(kinds)...)), left: []target{first}}
	if d.rnd.Chance(2, 3) {
		s.left = append(s.left, all)
	}
	if s.effect == emptyDisk {
		s.lasts = oneOf(d.rnd, atOnce, atOnce, d.spell())
	} else {
		s.arg = oneOf(d.rnd, d.rnd.Between(0, places-1), d.rnd.Between(0, places-1), d.rnd.Between(places*9/10, places-1))
	}
	return s
}

// withRestart lets the victim of damage to its bytes read them again.
func withRestart(damage strike, after time.Duration) []strike {
	if damage.effect == emptyDisk {
		return []strike{damage}
	}
	return []strike{damage, {effect: crash, left: []target{previous}, lasts: atOnce, after: after}}
}

// damageAndRestart damages bytes under a running server, which may read them before it restarts.
func (d drawing) damageAndRestart() []strike {
	damage := d.damageOf(ofBytes, oneOf(d.rnd, leader, follower, actor)).when(oneOf(d.rnd, onSend, onAnswer, onWrite), d.nth(), 0)
	return withRestart(damage, oneOf(d.rnd, 0, d.spell()))
}

// silenceOf keeps a server away for long.
func (d drawing) silenceOf(victim target) strike {
	s := strike{effect: crash, left: []target{victim}}
	if len(d.among(silencing)) > 0 {
		s = d.fault(silencing, victim)
	}
	s.lasts = d.long()
	return s
}

func (d drawing) damageWhileOneLags() []strike { return d.whileOneLags(d.damageOf(ofBytes, follower2)) }

func (d drawing) emptyWhileOneLags() []strike {
	return d.whileOneLags(d.damageOf(ofEmptyDisks, follower2))
}

// whileOneLags lets a follower fall behind, and then damages a server that has what it lacks. The follower
// comes back as the leader goes, so the two can make a majority that has forgotten something.
func (d drawing) whileOneLags(damage strike) []strike {
	if len(d.servers) < 3 {
		return withRestart(damage.when(onSend, d.nth(), 0), 0)
	}
	gone := d.silenceOf(leader)
	gone.heal = true
	damage.after = millis(d.rnd, 100*time.Millisecond, 500*time.Millisecond)
	return slices.Concat([]strike{d.silenceOf(follower)}, withRestart(damage, 0), []strike{gone})
}

// emptyAfterPromise empties a disk just after its server has promised something, such as a vote.
func (d drawing) emptyAfterPromise() (list []strike) {
	on := oneOf(d.rnd, onRareReply, onRareReply, onAnswer, onSend)
	if len(d.servers) == 1 {
		on = onSend
	}
	if on == onRareReply {
		list = append(list, d.silenceOf(leader))
	}
	return append(list, d.damageOf(ofEmptyDisks, actor).when(on, oneOf(d.rnd, 1, d.nth()), 0))
}
