package broker

import (
	"math"
	"testing"
	"time"

	"lockstep/internal/feature"
	"lockstep/node/broker/internal/authority"
	"lockstep/node/wire"
)

func TestOnlyAConfirmedMasterMovesAConsumerBack(t *testing.T) {
	for name, c := range map[string]struct {
		isolated time.Duration // before the pull; 0 for never
		group    string        // only cg has committed
		offset   int64
		code     int32
	}{
		"confirmed":             {0, "cg", 2, wire.CodePullOffsetMoved},
		"isolated with a lease": {time.Millisecond, "cg", 2, wire.CodeSystemError},
		"isolated without one":  {time.Minute, "cg", 2, wire.CodeSystemError},
		"isolated, at the end":  {time.Minute, "cg", 1, wire.CodePullNotFound},
		"isolated, for the end": {time.Minute, "cg", math.MaxInt64, wire.CodePullOffsetMoved},
		"isolated, no commit":   {time.Minute, "other", 2, wire.CodePullOffsetMoved},
	} {
		t.Run(name, func(t *testing.T) {
			w := started(t, 2, nil)
			m := w.master()
			producer, consumer := w.client(m), w.client(m)
			producer.send("to queue 1")
			w.run(time.Second)
			consumer.s.onRecv[0] = func(*wire.Frame) {}
			commit := pullHeader("T", 1, 1, "*")
			commit.SysFlag, commit.CommitOffset = commit.SysFlag|wire.PullCommitOffset, 1
			consumer.s.send(false, wire.NewRequest(wire.ReqPull, 0, commit, nil))
			w.run(time.Second)
			if c.isolated > 0 {
				w.slaves()[0].crash(false)
				w.ctl.ignore = map[int32]bool{wire.ReqBrokerHeartbeat: true}
				w.run(c.isolated)
			}
			m.b.link.BelieveAnswer(authority.View{Level: feature.SilentElection})
			var answers []*wire.Frame
			consumer.s.onRecv[0] = func(f *wire.Frame) { answers = append(answers, f) }
			pull := pullHeader("T", 1, c.offset, "*")
			pull.ConsumerGroup = c.group
			consumer.s.send(false, wire.NewRequest(wire.ReqPull, 1, pull, nil))
			w.run(m.o.SlaveTimeout + time.Second)
			if len(answers) != 1 || answers[0].Head.Code != c.code {
				t.Fatalf("the answers are %+v, want one with code %d", answers, c.code)
			}
			if r, _ := answers[0].PullResponse(); c.code != wire.CodeSystemError && r.NextBeginOffset != 1 {
				t.Errorf("the consumer goes on at %d, want 1", r.NextBeginOffset)
			}
		})
	}
}
