package scenarios

import (
	"bytes"
	"fmt"
	"time"

	"lockstep/checker"
	"lockstep/internal/prng"
	"lockstep/node/broker"
	"lockstep/node/wire"
	"lockstep/sim"
	"lockstep/storage"
	"lockstep/storage/vfs"
)

var _ = register(lockFailover, sendBackFailover, damagedTable)

// askBrokers sends a request to every broker of the first group.
func (r *Run) askBrokers(f wire.Frame, answer func(broker string, f *wire.Frame)) {
	for i := range r.Setup.Replicas {
		name := BrokerNode(0, i)
		r.post.post(addr(name, brokerPort), f, func(f *wire.Frame) { answer(name, f) })
	}
}

// everySecond calls do once a second during [from, to) from now.
func (r *Run) everySecond(from, to time.Duration, do func()) {
	for d := from; d < to; d += time.Second {
		r.after(d, do)
	}
}

// neverMarked is the clause that a run does not reach a mark.
func neverMarked(name, text, mark string) Assertion {
	return Assertion{name, text, func(r *Run) string {
		if n := r.Judge.Marks[mark]; n > 0 {
			return fmt.Sprintf("%s (%d times)", mark, n)
		}
		return ""
	}}
}

func quickFailover(rnd *prng.Source, s *Setup) {
	trio(rnd, s, 3)
	s.HeartbeatTimeout, s.ScanInterval = 3*time.Second, time.Second
}

var lockFailover = &Drill{
	ID: "M-queue-lock", Name: "queue-lock",
	Story: "An orderly consumer locks a queue and the master dies. A rival asks the new master first and is refused; the owner renews its lock there.",
	Pin:   quickFailover,
	Begin: func(r *Run) {
		r.post = r.addPostman()
		lock := func(client, mark string) func() {
			body := wire.MarshalBody(wire.LockBatchRequest{ConsumerGroup: "orderly", ClientID: client, Queues: []wire.MessageQueue{{Topic: Topic}}})
			return func() {
				r.askBrokers(wire.NewRequest(wire.ReqLockBatch, 0, nil, body), func(_ string, f *wire.Frame) {
					if bytes.Contains(f.Body, []byte(Topic)) {
						r.mark(mark)
					}
				})
			}
		}
		r.stage("queue-lock", func(f *sim.Fault) {
			r.everySecond(0, 4*time.Second, lock("owner", "the owner locks"))
			r.after(5*time.Second, func() { r.strike(sim.CrashExit, time.Duration(f.For), r.one("@master/a")) })
			r.everySecond(5*time.Second, 33*time.Second, lock("rival", "the rival got the queue"))
			r.everySecond(30*time.Second, 35*time.Second, lock("owner", "the owner renews"))
		})
	},
	Faults: func(c *Cast) []*sim.Fault {
		return []*sim.Fault{Stage("queue-lock", c.Between(2*time.Second, 4*time.Second), c.Drawn(20*time.Second, 30*time.Second), 0)}
	},
	Chaos: int64(42 * time.Second),
	Least: checker.Activity{Before: 20, After: 20, Marks: []string{"the owner locks", "the owner renews"}},
	Assertions: []Assertion{
		neverMarked("one owner", "nobody else gets the queue in the 30 s in which its owner trusts the lock", "the rival got the queue"),
		noLoss,
	},
}

// consumerGroup is the group whose requests the postman sends.
const consumerGroup = "by-post"

// groupProgress is the offset of consumerGroup in queue 0 of a topic, and the queue's end,
// on the present master.
func (r *Run) groupProgress(topic string) (offset, end int64) {
	if name := r.one("@master/a"); name != "" {
		if b, ok := r.World.Node(name).Machine().(*broker.Broker); ok {
			offset, end, _ = b.ConsumerOffset(consumerGroup, topic, 0)
		}
	}
	return offset, end
}

var sendBackFailover = &Drill{
	ID: "M-send-back", Name: "send-back",
	Story: "A Go consumer, which takes any answer as success, sends a message back to every broker while the master dies. Each answer has its copy in the retry topic.",
	Pin:   quickFailover,
	Begin: func(r *Run) {
		r.post = r.addPostman()
		r.stage("send-back", func(f *sim.Fault) {
			master, h := r.one("@master/a"), &wire.SendBackRequest{Group: consumerGroup}
			r.scanLog(GroupName(0), r.idOf(master), 0, func(rec *checker.Record) { h.Offset = int64(rec.Log) })
			r.everySecond(0, 25*time.Second, func() {
				r.askBrokers(wire.NewRequest(wire.ReqSendBack, 0, h, nil), func(string, *wire.Frame) { r.mark("sent back") })
			})
			r.after(3*time.Second+time.Duration(f.Arg)*time.Microsecond, func() { r.strike(sim.CrashExit, time.Duration(f.For), master) })
		})
	},
	Faults: func(c *Cast) []*sim.Fault {
		return []*sim.Fault{Stage("send-back", c.Between(2*time.Second, 4*time.Second), c.Drawn(15*time.Second, 20*time.Second), c.Rnd.Between(0, 5000))}
	},
	Chaos: int64(32 * time.Second),
	Least: checker.Activity{Before: 20, After: 20, Marks: []string{"sent back"}},
	Assertions: []Assertion{
		{"every answer is stored", "the retry topic holds at least as many copies as there were answers", func(r *Run) string {
			if _, copies := r.groupProgress("%RETRY%" + consumerGroup); copies < int64(r.Judge.Marks["sent back"]) {
				return fmt.Sprintf("%d answers, %d copies", r.Judge.Marks["sent back"], copies)
			}
			return ""
		}},
		noLoss,
	},
}

// flipOffset turns the offset 1 of consumerGroup into 3 in a broker's JSON table.
func (r *Run) flipOffset(name string) {
	disk := vfs.NewMem(vfs.MemOptions{})
	disk.Restore(r.disk(name).Snapshot())
	text, err := vfs.ReadFile(disk, storage.NameOffsetTable)
	flipped := bytes.Replace(text, []byte(consumerGroup+`":{"0":1`), []byte(consumerGroup+`":{"0":3`), 1)
	if err == nil && !bytes.Equal(text, flipped) && vfs.WriteAtomic(disk, storage.NameOffsetTable, flipped) == nil {
		r.disk(name).Restore(disk.Snapshot())
		r.mark("a bit flips")
	}
}

var damagedTable = &Drill{
	ID: "M-damaged-table", Name: "damaged-table",
	Story: "A bit flips in consumerOffset.json of both slaves while they are down. One of them leads next, with the offset that the log holds (M2).",
	Pin:   quickFailover,
	Begin: func(r *Run) {
		r.post = r.addPostman()
		r.stage("damaged-table", func(f *sim.Fault) {
			commit := &wire.UpdateOffsetRequest{ConsumerGroup: consumerGroup, Topic: Topic, CommitOffset: 1}
			r.everySecond(0, 3*time.Second, func() {
				r.askBrokers(wire.NewRequest(wire.ReqUpdateConsumerOffset, 0, commit, nil), func(string, *wire.Frame) {})
			})
			r.after(12*time.Second, func() {
				for _, slave := range r.resolve("@slaves/a") {
					r.strike(sim.CrashExit, 300*time.Millisecond, slave)
					r.flipOffset(slave)
				}
			})
			r.after(18*time.Second, func() { r.strike(sim.CrashExit, time.Duration(f.For), r.one("@master/a")) })
		})
	},
	Faults: func(c *Cast) []*sim.Fault {
		return []*sim.Fault{Stage("damaged-table", c.Between(2*time.Second, 4*time.Second), c.Drawn(15*time.Second, 20*time.Second), 0)}
	},
	Chaos: int64(45 * time.Second),
	Least: checker.Activity{Before: 20, After: 20, Marks: []string{"a bit flips"}},
	Assertions: []Assertion{
		{"the log wins", "the last master has the offset that was committed", func(r *Run) string {
			if offset, _ := r.groupProgress(Topic); offset != 1 {
				return fmt.Sprintf("committed 1, now %d", offset)
			}
			return ""
		}},
		noLoss,
	},
}
