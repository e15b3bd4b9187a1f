package workload

import (
	"slices"
	"time"

	"lockstep/checker"
	"lockstep/internal/ha"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness/setup"
)

// After the healing, a tool asks the first group's master, the controllers and the name servers what
// operators ask, and compares each answer with the disks. A tool that gets a refusal or an old answer asks
// again, so no other judge would notice a request that never works.
var _ = register(Workload{Name: "inspection", Start: func(c *Client) {
	c.Drain = (&inspection{Client: c}).run
}})

// Inspected marks a question of the inspection that got its right answer.
const Inspected = "inspection answered"

// inspectionRound is how long a round waits for its answers, and before the next one begins.
const inspectionRound = time.Second

// inspection asks its questions in rounds, until each has had a right answer.
type inspection struct {
	*Client
	// These are chosen anew for each round: a queue, its first and last message, and a drawn one.
	master  string
	queue   int32
	first   queuedMessage
	message queuedMessage
	last    queuedMessage
	// earliest are the right answers about the queue's earliest store time.
	earliest []int64
}

// queuedMessage is a message of the plain load on the master's disk.
type queuedMessage struct {
	key    string
	offset int64
	log    ha.LogOffset
	size   int
	stored int64
	// skipped marks a placeholder for a message that an operator has given up.
	skipped bool
}

// question is a request and what its success must say.
type question struct {
	about string
	addr  string // "" if there is nobody to ask
	// before is sent first, and must succeed too. It may be nil.
	before  *wire.Frame
	request wire.Frame
	right   func(answer *wire.Frame) bool
}

// run reports whether the world found nothing.
func (in *inspection) run() bool {
	answered := map[string]bool{}
	for patient := in.Patience(); in.findMaster(); {
		open := []question{{about: "a queue without a message"}}
		if in.drawMessage() {
			open = slices.DeleteFunc(in.questions(), func(q question) bool { return q.addr == "" || answered[q.about] })
		}
		if len(open) == 0 {
			break
		}
		if !patient() {
			in.Overdue("inspection", "wrong-answer", "stuck after healing: no right answer about %s", open[0].about)
			break
		}
		if !in.round(open, answered) {
			return false
		}
	}
	return true
}

// findMaster reports whether the first group has a master whose log the judges can read.
func (in *inspection) findMaster() bool {
	in.master = in.One("@master/a")
	if in.master != "" && in.hasDamagedLog(in.master) {
		in.Judge.Ledger.Excused.Use(checker.DamagedLog, "the answers of "+in.master)
		return false
	}
	return in.master != "" && !in.NeedsOperator(0)
}

// drawMessage reports whether the drawn queue has a message.
func (in *inspection) drawMessage() bool {
	in.queue = int32(in.Rnd.Intn(in.Setup.Queues))
	all := in.scan(0)
	if len(all) > 0 {
		in.first, in.message, in.last = all[0], setup.Pick(in.Rnd, all...), all[len(all)-1]
		in.earliest = earliestStoreTimes(all)
	}
	return len(all) > 0
}

// earliestStoreTimes are those of a queue's first message that consumers get, and of the placeholders in front of it.
func earliestStoreTimes(queue []queuedMessage) (millis []int64) {
	for _, m := range queue {
		millis = append(millis, m.stored)
		if !m.skipped {
			break
		}
	}
	return millis
}

// scan reads the queue's messages from the master's disk, beginning at a record.
func (in *inspection) scan(from ha.LogOffset) (all []queuedMessage) {
	group, id := setup.GroupName(0), in.IDOf(in.master)
	in.ScanLog(group, id, max(from, in.Truth.MinOffset(group, id)), func(r *checker.Record) {
		if r.Queue == in.queue {
			all = append(all, queuedMessage{r.Key(), r.QueueOffset, r.Log, r.Size, r.StoreMillis, r.Skipped})
		}
	})
	return all
}

// isEnd reports whether the queue has ended at an offset since the round began.
func (in *inspection) isEnd(offset int64) bool {
	return slices.ContainsFunc(in.scan(in.last.log), func(m queuedMessage) bool { return m.offset+1 == offset })
}

// round asks the questions, and notes those that get a right answer.
func (in *inspection) round(open []question, answered map[string]bool) bool {
	wanted := len(answered) + len(open)
	over := false
	for _, q := range open {
		in.ask(q, func(answer *wire.Frame) {
			if !over && q.right(answer) {
				answered[q.about] = true
				in.Mark(Inspected)
			}
		})
	}
	in.World.RunWhile(in.World.Now()+int64(inspectionRound), func() bool { return len(answered) < wanted })
	over = true
	return len(in.World.Findings()) == 0
}

func (in *inspection) ask(q question, done func(answer *wire.Frame)) {
	switch {
	case q.addr == "":
	case q.before == nil:
		in.Ask(q.addr, q.request, done)
	default:
		in.Ask(q.addr, *q.before, func(*wire.Frame) { in.Ask(q.addr, q.request, done) })
	}
}
