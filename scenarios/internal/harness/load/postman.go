package load

import (
	"slices"
	"strings"
	"time"

	"lockstep/node"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness/setup"
	"lockstep/storage"
)

// PostmanNode is the name of the postman.
const PostmanNode = "x1"

// Postman is a node that sends frames of a drill's making: copies of what others
// sent, late, twice or in another order, and forgeries. It keeps no protocol.
type Postman struct {
	wake   func()                           // makes the world look at the postman at once
	serve  func(addr string, f *wire.Frame) // takes requests; may be nil
	closes []node.SessionID
	seen   node.Time
	lines  []*line
	dials  uint64
	opaque int32
	awaits map[int32]func(f *wire.Frame) // looked up, never ranged over
}

// line is the postman's stream to one address.
type line struct {
	addr    string
	session node.SessionID // 0: none
	up      bool
	letters []wire.Frame
	asked   []int32 // the open requests of Ask
}

var _ node.Machine = (*Postman)(nil)

// Post sends a request to an address; answer, when not nil, is called with what
// comes back.
func (p *Postman) Post(addr string, f wire.Frame, answer func(f *wire.Frame)) {
	if host, _, _ := strings.Cut(addr, ":"); setup.IsProxy(host) { // faults damage frames between it and the brokers
		wire.Seal(&f)
	}
	p.opaque++
	f.Head.Opaque = p.opaque
	if answer != nil {
		p.awaits[f.Head.Opaque] = answer
	}
	l := p.line(addr)
	l.letters = append(l.letters, f)
	p.wake()
}

// Ask is Post for a caller that also wants to hear of a broken connection, by an answer of nil.
func (p *Postman) Ask(addr string, f wire.Frame, answer func(f *wire.Frame)) {
	p.Post(addr, f, answer)
	l := p.line(addr)
	l.asked = append(slices.DeleteFunc(l.asked, func(opaque int32) bool { return p.awaits[opaque] == nil }), p.opaque)
}

// reset forgets a line's connection, and ends the requests of Ask.
func (p *Postman) reset(l *line) {
	asked := l.asked
	*l = line{addr: l.addr}
	for _, opaque := range asked {
		if answer := p.awaits[opaque]; answer != nil {
			delete(p.awaits, opaque)
			answer(nil)
		}
	}
}

func (p *Postman) line(addr string) *line {
	for _, l := range p.lines {
		if l.addr == addr {
			return l
		}
	}
	p.lines = append(p.lines, &line{addr: addr})
	return p.lines[len(p.lines)-1]
}

// Connected reports that a request to an address would need no dial of its own.
func (p *Postman) Connected(addr string) bool {
	l := p.line(addr)
	return l.session != 0 || len(l.letters) > 0
}

// HangUp closes the connection to an address and drops what was not sent.
func (p *Postman) HangUp(addr string) {
	if l := p.line(addr); l.session != 0 {
		p.closes = append(p.closes, l.session)
		p.reset(l)
		p.wake()
	}
}

func (p *Postman) of(s node.SessionID) *line {
	for _, l := range p.lines {
		if l.session == s {
			return l
		}
	}
	return nil
}

// SessionUp notes that letters may go.
func (p *Postman) SessionUp(_ node.Now, s node.SessionID, _ node.Peer) {
	if l := p.of(s); l != nil {
		l.up = true
	}
}

// SessionDown drops what was not sent; the next letter dials again.
func (p *Postman) SessionDown(_ node.Now, s node.SessionID, _ string) {
	if l := p.of(s); l != nil {
		p.reset(l)
	}
}

// Receive hands an answer to who waits for it.
func (p *Postman) Receive(_ node.Now, s node.SessionID, f *wire.Frame) {
	if l := p.of(s); l != nil && p.serve != nil && !f.Head.Response() {
		p.serve(l.addr, f)
	}
	if answer := p.awaits[f.Head.Opaque]; answer != nil && f.Head.Response() {
		if wire.CallStatus(f.Head.Code) != wire.CallOpen {
			delete(p.awaits, f.Head.Opaque)
		}
		answer(f)
	}
}

// Settle dials and sends.
func (p *Postman) Settle(now node.Now, fx *node.Effects) {
	p.seen = now.Mono
	fx.Closes, p.closes = append(fx.Closes, p.closes...), nil
	for _, l := range p.lines {
		switch {
		case len(l.letters) == 0:
		case l.session == 0:
			p.dials++
			l.session = node.Dialled | node.SessionID(p.dials)
			fx.Dials = append(fx.Dials, node.Dial{Session: l.session, Link: wire.Remoting, Addr: l.addr})
		case l.up:
			for _, f := range l.letters {
				fx.Send(l.session, f)
			}
			l.letters = nil
		}
	}
}

// letterPeriod is how often a postman looks for letters whom nobody wakes.
const letterPeriod = 10 * time.Millisecond

// Deadline is never where letters wake the postman.
func (p *Postman) Deadline() node.Time {
	if p.wake != nil {
		return node.Never
	}
	return p.seen.Add(letterPeriod)
}

// DiskDone does nothing: a postman has no disk.
func (p *Postman) DiskDone(node.Now, *storage.Result) {}

// Stop does nothing.
func (p *Postman) Stop(node.Now) {}

// Listeners are none.
func (p *Postman) Listeners() []node.Listener { return nil }

// CheckInvariants has nothing to check.
func (p *Postman) CheckInvariants() {}

// Conditions are none.
func (p *Postman) Conditions() []node.Condition { return nil }

// Gauges are none.
func (p *Postman) Gauges(func(string, float64)) {}

// KeepFrame copies a frame that will be sent again.
func KeepFrame(f *wire.Frame) wire.Frame {
	g := *f
	g.Head.Ext = slices.Clone(f.Head.Ext)
	g.Body = slices.Clone(f.Body)
	return g
}

// NewPostman returns a postman. wake makes the world look at it; serve takes servers' requests and may be nil.
func NewPostman(wake func(), serve func(addr string, f *wire.Frame)) *Postman {
	return &Postman{awaits: map[int32]func(*wire.Frame){}, wake: wake, serve: serve}
}

// Reply answers a server's request with success.
func (p *Postman) Reply(addr string, request *wire.Frame) {
	l := p.line(addr)
	var body []byte
	if code := request.Head.Code; code == wire.ReqGetConsumerRunningInfo || code == wire.ReqConsumeDirectly {
		body = []byte(`{"remark":"seen"}`) // a tool waits for it
	}
	l.letters = append(l.letters, wire.NewResponse(&request.Head, wire.CodeSuccess, nil, body))
}
