package sendqueue

import (
	"slices"
	"testing"
	"time"

	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/broker/internal/config"
	"lockstep/node/broker/internal/env"
	"lockstep/node/broker/internal/overload"
	"lockstep/node/broker/internal/replog"
	"lockstep/node/wire"
)

// rig is a master with a disk that can fall behind. It records what the queue decides, by the body of each send.
type rig struct {
	t          *testing.T
	q          Queue
	o          config.Options
	env        env.Env
	diskBehind bool
	end        ha.LogOffset // nothing is ever proven
	slowed     map[node.SessionID]bool
	did        []string
}

func newRig(t *testing.T) *rig {
	r := &rig{t: t, o: config.DefaultOptions(), diskBehind: true, slowed: map[node.SessionID]bool{}}
	r.env.Connect(&r.o)
	r.env.Open()
	r.env.Begin(node.Now{Mono: node.Time(time.Hour)})
	r.q.Connect(&r.o, &r.env, r, r, r)
	return r
}

func (r *rig) Admit(node.Now) *replog.Refusal { return nil }
func (r *rig) IsMaster() bool                 { return true }
func (r *rig) CurrentEpoch() ha.MasterEpoch   { return 1 }
func (r *rig) DiskBehind() bool               { return r.diskBehind }
func (r *rig) WaitTimeout() time.Duration     { return r.o.SlaveTimeout }
func (r *rig) End() ha.LogOffset              { return r.end }
func (r *rig) Durable() ha.LogOffset          { return 0 }
func (r *rig) EssentialEnd() ha.LogOffset     { return 0 }
func (r *rig) ProvenEnd() ha.LogOffset        { return 0 }

func (r *rig) AwaitsIndex(*wire.Frame) bool                { return false }
func (r *rig) Sheddable(*wire.Frame) bool                  { return true }
func (r *rig) AnswerEarly(_ node.SessionID, f *wire.Frame) { r.note("answer", f) }

func (r *rig) Store(_ node.SessionID, f *wire.Frame) {
	r.end += 1000
	r.note("store", f)
}

func (r *rig) Refuse(_ node.SessionID, f *wire.Frame, _ *replog.Refusal) { r.note("refuse", f) }

func (r *rig) Forward(node.SessionID, *wire.Frame) bool   { return false }
func (r *rig) Forwarded() (owed, accepted overload.Bytes) { return 0, 0 }
func (r *rig) Forwards(node.SessionID, bool) bool         { return true }
func (r *rig) HandingOver() bool                          { return false }
func (r *rig) TakingOver() bool                           { return false }
func (r *rig) Stopping() bool                             { return false }
func (r *rig) Slow(s node.SessionID, on bool)             { r.slowed[s] = on }

func (r *rig) note(action string, f *wire.Frame) { r.did = append(r.did, action+" "+string(f.Body)) }

func sendOf(kind Kind, body string) *wire.Frame {
	f := wire.NewRequest(wire.ReqSendMessage, 1, &wire.SendMessageRequest{Topic: "T", Properties: "UNIQ_KEY\x01" + body + "\x02"}, []byte(body))
	switch kind {
	case OneWay:
		f.Head.Flag = wire.FlagOneway
	case Ambiguous:
		wire.Go.Announce(&f.Head)
	case Awaited:
	}
	return &f
}

func (r *rig) offer(s node.SessionID, f *wire.Frame) {
	if !r.q.Offer(s, f, &Ticket{Size: 1000}) {
		r.Store(s, f)
	}
	r.q.Check()
}

func (r *rig) pass(d time.Duration) {
	for end := r.env.Now.Mono.Add(d); r.env.Now.Mono < end; {
		r.env.Begin(node.Now{Mono: r.env.Now.Mono.Add(10 * time.Millisecond)})
		r.q.Settle()
		r.q.Check()
	}
}

// finish lets the disk catch up, and compares all that was decided.
func (r *rig) finish(want ...string) {
	r.t.Helper()
	r.diskBehind = false
	r.pass(time.Second)
	if !slices.Equal(r.did, want) {
		r.t.Errorf("actions = %q, want %q", r.did, want)
	}
	if left := r.q.Bytes(); left != 0 {
		r.t.Errorf("%d bytes are still queued", left)
	}
}

func TestLongWaitEndsByKind(t *testing.T) {
	for kind, want := range map[Kind][]string{Awaited: {"refuse a"}, OneWay: {"store a"}, Ambiguous: {"answer a", "store a"}} {
		r := newRig(t)
		r.offer(1, sendOf(kind, "a"))
		r.pass(5 * time.Second)
		r.finish(want...)
	}
}

func TestPromptRepeatSupersedesTheFirstTry(t *testing.T) {
	r := newRig(t)
	r.offer(1, sendOf(Ambiguous, "a"))
	r.pass(r.o.MaxSendWait() + 20*time.Millisecond)
	r.offer(1, sendOf(Ambiguous, "a"))
	r.finish("answer a", "store a")
}

func TestFloodIsSlowedAndTakesTurns(t *testing.T) {
	r := newRig(t)
	r.o.MaxSendQueueBytes = 3 * (1000 + QueuedSendOverhead)
	for _, body := range []string{"a", "b", "c"} {
		r.offer(1, sendOf(OneWay, body))
	}
	r.offer(2, sendOf(Awaited, "x"))
	if !r.slowed[1] || r.slowed[2] {
		t.Errorf("slowed = %v, want only connection 1", r.slowed)
	}
	r.finish("store a", "store x", "store b", "store c")
	if r.slowed[1] {
		t.Error("connection 1 is still slowed")
	}
}

func TestEqualBatchWithoutAKeyIsNoRepeat(t *testing.T) {
	r := newRig(t)
	batch := wire.NewRequest(wire.ReqSendMessage, 1, &wire.SendMessageRequest{Topic: "T", Batch: true}, []byte("a"))
	wire.Go.Announce(&batch.Head)
	r.offer(1, new(batch))
	r.pass(r.o.MaxSendWait() + 20*time.Millisecond)
	r.offer(1, new(batch))
	r.finish("answer a", "store a", "store a")
}

func TestLargeBacklogOfOneWaySendsLeavesRoomInTheWindow(t *testing.T) {
	r := newRig(t)
	for r.q.Bytes() < floodBytes {
		r.q.Offer(1, sendOf(OneWay, "a"), &Ticket{Size: 1000, Copies: 1 << 12})
	}
	r.diskBehind = false
	r.pass(10 * time.Millisecond)
	if r.end == 0 || int64(r.end) >= r.o.MinSendWindowBytes {
		t.Errorf("%d bytes are stored ahead of the slaves, want some, and under %d", r.end, r.o.MinSendWindowBytes)
	}
}
