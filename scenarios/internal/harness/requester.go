package harness

import (
	"lockstep/node"
	"lockstep/node/wire"
	"lockstep/sim"
)

// AddRequester adds a postman that shows each request of a server to see, and answers it with success.
func (r *Run) AddRequester(name string, see func(f *wire.Frame)) *Postman {
	p := &Postman{awaits: map[int32]func(f *wire.Frame){}, wake: func() { r.World.Wake(name) }}
	p.serve = func(addr string, f *wire.Frame) {
		see(f)
		l := p.line(addr)
		l.letters = append(l.letters, wire.NewResponse(&f.Head, wire.CodeSuccess, nil, nil))
	}
	r.Add(sim.NodeSpec{Name: name, Steady: true, Boot: func(sim.Life) (node.Machine, sim.Doer, error) { return p, nil, nil }})
	return p
}
