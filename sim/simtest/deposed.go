package simtest

import "time"

// These episodes let time go wrong at one node: it lives in the past, or hears from it.

// strandLeader cuts the leader off from the other servers while all clients still reach it, so that
// it goes on serving after it was replaced. A seed without partitions silences it in another way.
func (d drawing) strandLeader() []strike {
	switch {
	case len(d.servers) > 1 && d.has(Partition):
		return []strike{{effect: drop, left: []target{leader}, right: []target{rest}, lasts: max(d.long(), d.long())}}
	case len(d.among(silencing)) > 0:
		return []strike{d.fault(silencing, leader)}
	}
	return nil
}

// replayToDeposed repeats all that the leader heard in its last moments, once another may lead.
func (d drawing) replayToDeposed() []strike {
	replay := strike{effect: repeat, left: []target{rest}, right: []target{leader}, oneWay: true,
		lasts: millis(d.rnd, 300*time.Millisecond, time.Second)}
	replay.arg = int64(replay.lasts + min(d.long(), d.long())) // the first copy arrives after an election
	for _, client := range d.clients {
		replay.left = append(replay.left, target(client))
	}
	list := []strike{replay}
	for _, s := range d.strandLeader() {
		s.after, s.lasts = replay.lasts, max(s.lasts, time.Duration(replay.arg))
		list = append(list, s)
	}
	return list
}

// stepWhileDeposed sets the wall clock of a stranded leader back, or those of the others ahead.
// A lease that is timed by them then ends too late or too early.
func (d drawing) stepWhileDeposed() []strike {
	step := strike{effect: wallStep, left: []target{leader}, arg: -d.rnd.Between(1000, 60_000)}
	if d.rnd.Chance(1, 2) {
		step.left, step.arg = []target{oneOf(d.rnd, others, leader)}, -step.arg
	}
	step.after = millis(d.rnd, time.Millisecond, 300*time.Millisecond)
	return append(d.strandLeader(), step)
}

// lateReply holds a reply, such as a vote, for longer than its receiver waits. The receiver is
// then cut off or restarted, so that the others move on before the reply arrives.
func (d drawing) lateReply() (list []strike) {
	on := oneOf(d.rnd, onRareReply, onRareReply, onRareReply, onAnswer)
	if len(d.servers) == 1 {
		on = onAnswer
	}
	if on == onRareReply {
		list = d.strandLeader()
	}
	late := oneOf(d.rnd, millis(d.rnd, 200*time.Millisecond, time.Second), millis(d.rnd, 200*time.Millisecond, time.Second), d.long())
	list = append(list, strike{effect: delayMessage, arg: int64(late), on: on, nth: oneOf(d.rnd, 1, 1, 2)})
	if len(d.among(silencing)) > 0 {
		s := d.fault(silencing, peer)
		s.heal, s.lasts = true, max(s.lasts, late)
		if s.effect.kind().Kills() {
			s.lasts = atOnce
		}
		list = append(list, s)
	}
	return list
}
