package clients

import (
	"fmt"
	"time"

	"lockstep/checker"
	"lockstep/internal/prng"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/steps"
	"lockstep/sim"
)

var _ = harness.Register(theme, sendBackFailover)

var sendBackFailover = &harness.Drill{
	ID: "M-send-back", Name: "send-back", Brief: "A message is sent back during a failover",
	Economy: harness.Paced | harness.EarlyFaults, // a copy reaches the retry topic after its delay
	Story:   "A Go consumer, which takes any answer as success, sends a message back to every broker while the master dies. Each answer has its copy in the retry topic.",
	Pin: func(rnd *prng.Source, s *harness.Setup) {
		steps.QuickFailover(rnd, s)
		if rnd.Chance(1, 2) { // a slave that forwards never has to refuse
			steps.SetKey(s, "forwardToMaster", "false")
		}
	},
	Begin: func(r *harness.Run) {
		r.Post = r.AddPostman()
		r.Stage("send-back", func(f *sim.Fault) {
			master, h := r.One("@master/a"), &wire.SendBackRequest{Group: consumerGroup}
			r.ScanLog(harness.GroupName(0), r.IDOf(master), 0, func(rec *checker.Record) { h.Offset = int64(rec.Log) })
			steps.EverySecond(r, 0, 25*time.Second, func() {
				steps.AskBrokers(r, wire.NewRequest(wire.ReqSendBack, 0, h, nil), func(string, *wire.Frame) { r.Mark("sent back") })
			})
			r.After(3*time.Second+time.Duration(f.Arg)*time.Microsecond, func() { r.Strike(sim.CrashExit, time.Duration(f.For), master) })
		})
	},
	Faults: func(c *harness.Cast) []*sim.Fault {
		return []*sim.Fault{harness.Stage("send-back", c.Between(2*time.Second, 4*time.Second), c.Drawn(15*time.Second, 20*time.Second), c.Rnd.Between(0, 5000))}
	},
	Chaos: int64(32 * time.Second),
	Least: checker.Activity{Before: 20, After: 20, Marks: []string{"sent back"}},
	Assertions: []harness.Assertion{
		{Name: "every answer is stored", Text: "the retry topic holds at least as many copies as there were answers", Check: func(r *harness.Run) string {
			if _, copies := groupProgress(r, "%RETRY%"+consumerGroup); copies < int64(r.Judge.Marks["sent back"]) {
				return fmt.Sprintf("%d answers, %d copies", r.Judge.Marks["sent back"], copies)
			}
			return ""
		}},
		steps.NoLoss,
	},
}
