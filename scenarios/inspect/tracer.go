package inspect

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"lockstep/internal/event"
	"lockstep/netsim"
	"lockstep/node"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness/hostnames"
	"lockstep/sim"
	"lockstep/sim/testbed/causal"
	"lockstep/storage"
)

// frame is a frame from its sending until its arrival, or until its answer arrives.
type frame struct {
	causal.Input
	number  int         // among the frames of the run, from 0
	name    string      // of a request
	method  wire.Method // of a gRPC call
	answers *requestID  // nil unless it is an answer
}

// fate is what the first run learns of a frame.
type fate struct {
	arrived  bool
	followed bool // it concerns the query's messages, or its request or answer does
}

// requestID pairs a request with its answer. A hello has no opaque.
type requestID struct {
	direction netsim.Direction
	opaque    int32
}

// nodeTrace is what the tracer knows of one incarnation of a node.
type nodeTrace struct {
	cause       *causal.Input // the last input of its last step; nil if only time had passed, without an event
	stepped     time.Duration // when that step was
	downBecause string
	requests    map[requestID]*frame             // that await an answer
	diskOps     map[uint64]*causal.Input         // under way, by id
	dials       map[node.SessionID]*causal.Input // under way
	connections map[node.SessionID]connection
}

type connection struct {
	peer string
	link wire.Link
}

// stop is a time at which the state of the world is looked at.
type stop struct {
	at   time.Duration
	look func(at time.Duration)
}

// tracer follows every input and output of a world, and links each output to the input that caused it.
type tracer struct {
	sim.Deaf
	world      *sim.World
	printer    *printer         // nil prints nothing
	follower   *follower        // nil follows no message
	names      *hostnames.Names // of an earlier run; nil in the first
	terse      bool             // nobody will read the text of a frame
	stops      []stop           // in order of time
	beforeStep func(name string)

	nodes     map[string]*nodeTrace
	inTransit map[netsim.Direction][]*frame
	unserved  map[requestID]*frame // requests whose receiver may still answer
	elections elections
	fates     []fate // by the number of a frame
}

func newTracer(w *sim.World) *tracer {
	t := &tracer{world: w, nodes: map[string]*nodeTrace{}, inTransit: map[netsim.Direction][]*frame{}, unserved: map[requestID]*frame{}}
	t.elections = elections{}
	w.Observe(t)
	w.SetTap(t)
	return t
}

func (t *tracer) now() time.Duration { return time.Duration(t.world.Now()) }

func (t *tracer) node(name string) *nodeTrace {
	if t.nodes[name] == nil {
		t.nodes[name] = &nodeTrace{
			requests: map[requestID]*frame{}, diskOps: map[uint64]*causal.Input{},
			dials: map[node.SessionID]*causal.Input{}, connections: map[node.SessionID]connection{},
		}
	}
	return t.nodes[name]
}

// OnAdvance looks at the world for each stop that time is about to pass.
func (t *tracer) OnAdvance(next int64) {
	for len(t.stops) > 0 && t.stops[0].at < time.Duration(next) {
		t.stops[0].look(t.stops[0].at)
		t.stops = t.stops[1:]
	}
}

// finish shows the end of the run to the stops that it has not passed.
func (t *tracer) finish() {
	for _, s := range t.stops {
		s.look(t.now())
	}
	t.stops = nil
}

// OnStepBegin forgets the cause of the node's previous step.
func (t *tracer) OnStepBegin(name string) {
	if t.beforeStep != nil {
		t.beforeStep(name)
	}
	n := t.node(name)
	n.cause, n.stepped = nil, t.now()
}

// OnFrame notes a frame that leaves.
func (t *tracer) OnFrame(from, to string, d netsim.Direction, f *wire.Frame) {
	sent := &frame{Input: causal.Input{From: from, To: to, Sent: t.now(), Cause: t.node(from).cause}, number: len(t.fates)}
	t.fates = append(t.fates, fate{})
	t.inTransit[d] = append(t.inTransit[d], sent)
	if t.terse {
		return
	}
	answered := requestID{d.Reverse(), f.Head.Opaque}
	request := t.unserved[answered]
	c := describeFrame(f, request)
	sent.Text, sent.name, sent.method = c.text, c.name, c.method
	if f.Link == wire.Remoting { // the other links' frames are described by a few chosen fields
		sent.Text, sent.More = splitFields(c.text)
	}
	followed := t.follower.inFrame(from, f, c)
	switch {
	case c.role == asks:
		id := requestID{d, f.Head.Opaque}
		t.unserved[id], t.node(from).requests[id] = sent, sent
		t.follower.noteRead(sent.number, f)
	case c.role == answers && request != nil:
		sent.answers = &answered
		if sent.Cause == nil { // it has waited for a timer, or for its turn
			sent.Cause = &request.Input
		} else if timed := *sent.Cause; timed.Text == timerInput {
			timed.Cause, sent.Cause = &request.Input, &timed
		}
		followed = t.follower.passesOver(request.number, f) || followed || t.fates[request.number].followed
		t.fates[request.number].followed = followed
		if !c.moreFollows {
			delete(t.unserved, answered)
		}
	}
	t.fates[sent.number].followed = followed
	t.printer.frameSent(sent)
}

// OnFact notes an input from the network.
func (t *tracer) OnFact(name string, f *netsim.Fact) {
	if f.Kind != netsim.Receive {
		t.connectionChanged(name, f)
		return
	}
	queue := t.inTransit[f.Incoming()]
	if len(queue) == 0 {
		return // corrupted bytes have made a frame that nobody sent
	}
	arrived := queue[0]
	t.inTransit[f.Incoming()] = queue[1:]
	arrived.Arrived = t.now()
	t.fates[arrived.number].arrived = true
	t.node(name).cause = &arrived.Input
	if arrived.answers != nil {
		delete(t.node(name).requests, *arrived.answers)
	}
	t.printer.frameArrived(arrived)
}

func hostOf(addr string) string {
	host, _, _ := strings.Cut(addr, ":")
	return host
}

// OnDial notes an attempt to connect.
func (t *tracer) OnDial(name string, d node.Dial) {
	n, peer := t.node(name), hostOf(d.Addr)
	n.connections[d.Session] = connection{peer, d.Link}
	n.dials[d.Session] = &causal.Input{Text: "a connection to " + peer, Sent: t.now(), Cause: n.cause}
	t.print(line{kind: traffic, node: name, text: fmt.Sprintf("dials a %v connection to %s", d.Link, peer)})
}

func (t *tracer) connectionChanged(name string, f *netsim.Fact) {
	n := t.node(name)
	dial := n.dials[f.Session]
	change := "closes: " + f.Reason
	switch {
	case f.Kind == netsim.SessionUp:
		n.connections[f.Session] = connection{hostOf(f.Peer.Addr), f.Peer.Link}
		change = "opens"
	case dial != nil:
		change = "fails: " + f.Reason
	}
	c, side := n.connections[f.Session], "from"
	if f.Session&node.Dialled != 0 {
		side = "to"
	}
	text := fmt.Sprintf("%v connection %s %s %s", c.link, side, c.peer, change)
	n.cause = &causal.Input{To: name, Text: text, Sent: t.now(), Arrived: t.now()}
	if dial != nil {
		n.cause.Cause = dial.Cause
		delete(n.dials, f.Session)
	}
	if f.Kind == netsim.SessionDown {
		delete(n.connections, f.Session)
		delete(t.inTransit, f.Incoming())
		for id := range n.requests {
			if id.direction == f.Incoming().Reverse() {
				delete(n.requests, id)
			}
		}
	}
	t.print(line{kind: traffic, node: name, text: text})
}

// OnDiskRequest notes an operation that begins.
func (t *tracer) OnDiskRequest(name string, op *storage.Op) {
	if n := t.node(name); !t.terse {
		n.diskOps[op.ID] = &causal.Input{To: name, Text: describeOp(op), Sent: t.now(), Cause: n.cause}
	}
}

// OnDisk prints an operation when it takes effect.
func (t *tracer) OnDisk(name string, r *storage.Result) {
	op := t.node(name).diskOps[r.Op.ID]
	if op == nil {
		return
	}
	if r.Err != nil {
		op.Text += " fails: " + r.Err.Error()
	}
	t.print(line{kind: traffic, node: name, text: op.Text + took(t.now()-op.Sent), followed: t.follower.onDisk(name, &r.Op)})
}

// OnDiskDone makes an operation the cause of the step that learns of its end.
func (t *tracer) OnDiskDone(name string, r *storage.Result) {
	n := t.node(name)
	if op := n.diskOps[r.Op.ID]; op != nil {
		op.Arrived, n.cause = t.now(), op
		delete(n.diskOps, r.Op.ID)
	}
}

// landmarks are the events that decide what becomes of any message.
var landmarks = []event.Kind{event.Serving, event.Demoted, event.SetAdopted, event.Truncated, event.Started}

// OnEvent prints an event, and adds it to the input of its step.
func (t *tracer) OnEvent(e event.Event) {
	t.chainEvent(e)
	l := line{kind: happening, node: e.Node, text: e.String()}
	if slices.Contains(landmarks, e.Kind) {
		l.kind = landmark
	}
	t.print(l)
}

// OnLife prints a start or an exit, and forgets what the incarnation waited for.
func (t *tracer) OnLife(l sim.LifeChange) {
	if l.Phase == sim.Booting {
		return
	}
	shown := line{kind: happening, node: l.Node, text: fmt.Sprintf("life %d %v", l.Ordinal, l.Phase)}
	if l.Phase != sim.Up {
		n := t.node(l.Node)
		n.downBecause = t.exitReason(l)
		shown.kind = landmark
		shown.text += ": " + n.downBecause
		clear(n.requests)
		clear(n.diskOps)
		clear(n.dials)
	}
	t.print(shown)
}

// exitReason calls a fault that has ended a process by its name in the plan.
func (t *tracer) exitReason(l sim.LifeChange) string {
	for _, f := range slices.Backward(t.world.Faults()) {
		if string(f.Kind) == l.Reason && slices.Contains(f.Nodes, l.Node) {
			return f.Name()
		}
	}
	return l.Reason
}

// OnFault prints a fault with its outcome, or its end.
func (t *tracer) OnFault(f *sim.Fault, ended bool) {
	if t.printer == nil || f.Kind == sim.Action {
		return
	}
	text := "FAULT " + f.Describe(ended)
	if !ended {
		text += t.printer.remark(slices.Index(t.world.Faults(), f))
	} else if t.world.Outcomes().EndedEarlier(f) {
		return
	}
	t.print(line{kind: landmark, text: text})
}

// OnHeal prints the end of the fault phase.
func (t *tracer) OnHeal(core []string) {
	t.print(line{kind: landmark, text: "FAULT " + t.world.DescribeHealing(core)})
}

func (t *tracer) print(l line) {
	if t.printer != nil {
		l.at = t.now()
		l.followed = l.followed || t.follower.inText(l.text)
		t.printer.print(l)
	}
}
