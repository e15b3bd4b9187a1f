package peerstarts

import (
	"lockstep/node"
	"lockstep/node/broker/internal/config"
	"lockstep/node/broker/internal/env"
	"lockstep/node/broker/internal/fifo"
	"lockstep/node/broker/internal/metadata"
	"lockstep/node/broker/internal/replog"
	"lockstep/storage"
)

// Service asks other masters, and answers them. All of its state is volatile.
type Service struct {
	o         *config.Options
	env       *env.Env
	log       replog.Log
	metadata  *metadata.Tables
	routes    Routes
	consumers Consumers

	polls   fifo.Queue[*poll] // oldest first; the first one is open
	links   []*link
	reads   fifo.Queue[read] // that wait for their turn
	reading int
	// Each of these has one delay, so its timers are in order.
	holds, repeats fifo.Queue[timer]
	deleted        map[string]int64 // when this master has deleted a group, by its wall clock
	gained         gainedTopics
}

// Connect sets what this part works with. It comes before any other call.
func (sv *Service) Connect(o *config.Options, e *env.Env, log replog.Log, tables *metadata.Tables, routes Routes, consumers Consumers) {
	*sv = Service{o: o, env: e, log: log, metadata: tables, routes: routes, consumers: consumers, deleted: map[string]int64{}}
}

// HasPeers reports that this broker can learn of other broker groups.
func (sv *Service) HasPeers() bool { return len(sv.o.NamesrvAddr) > 0 }

type timer struct {
	at  node.Time
	run func()
}

func firstOf(timers *fifo.Queue[timer]) node.Time {
	if timers.Len() == 0 {
		return node.Never
	}
	return timers.Front().at
}

// Settle runs the timers that are due, and ends the polls whose time is over.
func (sv *Service) Settle() {
	for _, timers := range [...]*fifo.Queue[timer]{&sv.holds, &sv.repeats} {
		for firstOf(timers) <= sv.env.Now.Mono {
			timers.Pop().run()
		}
	}
	for sv.pollDeadline() <= sv.env.Now.Mono {
		sv.endPoll(*sv.polls.Front())
	}
}

// Deadline is when Settle or SettleGained has something to do.
func (sv *Service) Deadline() node.Time {
	return min(sv.pollDeadline(), sv.gainedDeadline(), firstOf(&sv.holds), firstOf(&sv.repeats))
}

// maxReading leaves most of maxDiskReads to consumers. Further reads wait, because a refusal would cost a group messages.
const maxReading = 8

type read struct {
	op   storage.Op
	done func(*storage.Result)
}

func (sv *Service) read(op storage.Op, done func(*storage.Result)) {
	sv.reads.Push(read{op, done})
	sv.issueReads()
}

func (sv *Service) issueReads() {
	for sv.reading < maxReading && sv.reads.Len() > 0 {
		r := sv.reads.Pop()
		sv.reads.Shrink()
		sv.reading++
		sv.log.Read(r.op, func(_ node.Now, res storage.Result) {
			sv.reading--
			r.done(&res)
			sv.issueReads()
		})
	}
}
