package lies

import (
	"fmt"
	"slices"

	"lockstep/internal/prng"
	"lockstep/node"
	"lockstep/node/wire"
	"lockstep/sim"
	"lockstep/sim/testbed/report"
)

// Honest stands for the name of a lie. That Liar changes nothing, and counts the chances of all lies.
const Honest = "none"

// oneIn is how many chances of a lie pass for each that is taken. The first is taken.
// So a client that asks again until it likes an answer notices nothing.
const oneIn = 4

// An honest Liar looks at the first answers of each kind and code, and then at one in a few.
const firstAnswers, laterOneIn = 8, 16

// Liar is an observer that changes answers. It must be the first of its world, so that the judges see the lie.
type Liar struct {
	sim.Deaf
	report.Lies // of the run so far

	honest bool
	lies   map[*kind][]*Lie
	kinds  map[request][]*kind
	asked  map[requestID]*kind // that servers have yet to answer
	seen   map[outcome]int
	frames int
}

type requestID struct {
	server  string
	session node.SessionID
	opaque  int32
}

type outcome struct {
	*kind
	code int32
}

// NewLiar returns a Liar for one run.
func NewLiar(name string) *Liar {
	l := &Liar{honest: name == Honest, lies: map[*kind][]*Lie{}, kinds: map[request][]*kind{}, asked: map[requestID]*kind{}, seen: map[outcome]int{}}
	l.Told, l.Chances = name, map[string]report.Chances{}
	for _, k := range kinds() {
		l.kinds[k.request] = append(l.kinds[k.request], k)
	}
	for _, lie := range All() {
		if l.honest || lie.Name == name {
			l.lies[lie.kind] = append(l.lies[lie.kind], lie)
		}
	}
	return l
}

// OnDeliver implements sim.Observer.
func (l *Liar) OnDeliver(to string, s node.SessionID, f *wire.Frame) {
	if f.Link != wire.Remoting || f.Head.Response() || f.Head.Oneway() || f.IsCall() && f.Head.Code != wire.ReqCall {
		return
	}
	r := request{server: serverOf(to), code: f.Head.Code}
	if f.IsCall() {
		r.method = f.Call().Method
	}
	id := requestID{to, s, f.Head.Opaque}
	delete(l.asked, id)
	for _, k := range l.kinds[r] { // a variant comes after the usual kind
		if value, has := f.Head.Ext.Get(k.field); k.field == "" || has && value != "false" {
			l.asked[id] = k
		}
	}
}

// OnSend implements sim.Observer, but may change f.
func (l *Liar) OnSend(from string, s node.SessionID, f *wire.Frame) {
	l.frames++
	id := requestID{from, s, f.Head.Opaque}
	k := l.asked[id]
	if k == nil || f.Link != wire.Remoting || !f.Head.Response() {
		return
	}
	if k.method == "" || wire.CallStatus(f.Head.Code) != wire.CallOpen {
		delete(l.asked, id)
	}
	n := l.seen[outcome{k, f.Head.Code}]
	l.seen[outcome{k, f.Head.Code}]++
	if len(l.lies[k]) == 0 || l.honest && n >= firstAnswers && n%laterOneIn != 0 {
		return
	}
	a, err := k.decode(f)
	l.noteMisfit(k, f, a, err)
	if err != nil {
		return
	}
	for _, lie := range l.lies[k] {
		if l.takes(lie, a) && lie.tell(a, int(prng.Hash(uint64(l.frames))>>33), false) {
			a.encode(f)
		}
	}
}

// takes counts a chance, if a is one, and reports whether to tell the lie.
func (l *Liar) takes(lie *Lie, a *answer) bool {
	if !lie.tell(a, 0, true) {
		return false
	}
	c := l.Chances[lie.Name]
	if c.Count == 0 {
		c.First = l.frames
	}
	l.Chances[lie.Name] = report.Chances{Count: c.Count + 1, First: c.First}
	return !l.honest && c.Count%oneIn == 0
}

// noteMisfit keeps a field from escaping the lies because types.go does not know it.
func (l *Liar) noteMisfit(k *kind, f *wire.Frame, a *answer, err error) {
	var misfit string
	switch {
	case err != nil:
		misfit = err.Error()
	case len(f.Body) > 0 && k.body == nil:
		misfit = "it has a body"
	case len(a.others) > 0 && a.succeeded():
		misfit = "it has the header field " + a.others[0].Key
	case a.body.IsValid() && k.body != records && k.method == "" && len(k.body.encode(a.body)) < len(f.Body):
		misfit = "its body has more than the type " + k.body.of.String()
	default:
		return
	}
	if misfit = fmt.Sprintf("%s: %s", k.name, misfit); !slices.Contains(l.Misfits, misfit) {
		l.Misfits = append(l.Misfits, misfit)
	}
}
