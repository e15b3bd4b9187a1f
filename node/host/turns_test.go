package host

import (
	"slices"
	"testing"
	"time"

	"lockstep/node"
	"lockstep/node/host/stream"
	"lockstep/node/wire"
)

// idleTransport takes credit back and does nothing else.
type idleTransport struct {
	transport
	waiting int
	written int64
	closed  bool
}

func (*idleTransport) Took(int32)       {}
func (t *idleTransport) Waiting() int   { return t.waiting }
func (t *idleTransport) Written() int64 { return t.written }
func (t *idleTransport) Close(error)    { t.closed = true }

func bareNode(m node.Machine) *Node {
	return &Node{o: Options{Machine: m}.withDefaults(), sessions: map[node.SessionID]*session{}, live: map[*session]struct{}{}, taken: stream.NewRoom(1)}
}

func (n *Node) bareSession(link wire.Link, t *idleTransport) *session {
	s := &session{transport: t, n: n, id: node.SessionID(len(n.sessions) + 1), peer: node.Peer{Link: link}}
	n.sessions[s.id], n.live[s] = s, struct{}{}
	return s
}

func TestCostlyClientDoesNotHoldUpTheOthers(t *testing.T) {
	m := newToy(remoting())
	var told []node.SessionID
	m.receive = func(_ *toy, s node.SessionID, _ *wire.Frame) { told = append(told, s) }
	n := bareNode(m)
	costly, modest, replica := n.bareSession(wire.Remoting, &idleTransport{}), n.bareSession(wire.Remoting, &idleTransport{}), n.bareSession(wire.Replication, &idleTransport{})
	const wholeStep = int32(stepTime / byteTime)
	var facts []fact
	for _, s := range []*session{costly, costly, costly, costly, modest, replica} {
		facts = append(facts, fact{kind: factReceive, session: s, frame: &wire.Frame{}, size: wholeStep})
	}
	n.feed(node.Now{}, facts, time.Now())
	if want := []node.SessionID{costly.id, replica.id}; !slices.Equal(told, want) {
		t.Fatalf("the first step told %v, want %v", told, want)
	}
	for steps := 0; n.turns.Len() > 0 && steps < 10; steps++ {
		n.feed(node.Now{}, nil, time.Now())
	}
	if len(told) != len(facts) || slices.Index(told, modest.id) > 3 {
		t.Errorf("told %v: the modest client is session %d", told, modest.id)
	}
}

// slowToSettle is a small frame whose work comes in Settle.
type slowToSettle struct{}

func (slowToSettle) SettleTime() time.Duration { return stepTime }

func TestWorkThatIsLeftForSettleEndsAStep(t *testing.T) {
	m, told := newToy(remoting()), 0
	m.receive = func(*toy, node.SessionID, *wire.Frame) { told++ }
	n := bareNode(m)
	f := fact{kind: factReceive, session: n.bareSession(wire.Remoting, &idleTransport{}), frame: &wire.Frame{Prepared: slowToSettle{}}}
	n.feed(node.Now{}, []fact{f, f, f}, time.Now())
	if told != 1 {
		t.Errorf("the step took %d frames, want 1", told)
	}
}

func TestOnlyReadersThatTakeNothingAreClosed(t *testing.T) {
	for _, c := range []struct{ waiting, looks int }{{DefaultOutBytes * 2, looksPerOutTime / 2}, {8 << 20, 3 * looksPerOutTime}} {
		n := bareNode(newToy(remoting()))
		stalled, reading, slave := &idleTransport{waiting: c.waiting}, &idleTransport{waiting: c.waiting}, &idleTransport{waiting: c.waiting}
		n.bareSession(wire.Remoting, stalled)
		n.bareSession(wire.Remoting, reading)
		n.bareSession(wire.Replication, slave)
		n.counters.streams.Waiting.Store(DefaultOutTotal)
		var seen map[*session]progress
		looks := -1 // the first only takes note
		for ; !stalled.closed && looks < 100; looks++ {
			reading.written += leastProgress / 4
			seen = n.lookAtReaders(seen)
		}
		if looks != c.looks || reading.closed || slave.closed {
			t.Errorf("%d bytes wait: closed after %d looks, want %d; the reader too: %v, the slave: %v", c.waiting, looks, c.looks, reading.closed, slave.closed)
		}
	}
}
