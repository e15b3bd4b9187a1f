package model

import (
	"lockstep/internal/prng"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness/setup"
)

// Draw is the making of one question.
type Draw struct {
	*Model
	Rnd *prng.Source
	// Node is the server whose state gives the arguments, and Addr is where the question goes. A row may change both.
	Node, Addr string
	// Before has requests that go first, on the same connection.
	Before []wire.Frame
	// Healing says that the faults are over. A question must not delay the end of the run then.
	Healing bool
}

// Question draws a request of any row. It returns no requests if the drawn row has none to make now.
func (m *Model) Question(rnd *prng.Source, healing bool) (addr string, requests []wire.Frame) {
	total := 0
	for _, s := range servers {
		total += len(s.drawn)
	}
	n := rnd.Intn(total)
	for _, s := range servers {
		if n >= len(s.drawn) {
			n -= len(s.drawn)
			continue
		}
		d := &Draw{Model: m, Rnd: rnd, Healing: healing}
		d.Addr = s.address(d)
		if d.Addr == "" {
			break
		}
		if f := s.drawn[n].Draw(d); f.Head.Code != 0 {
			return d.Addr, append(d.Before, f)
		}
		break
	}
	return "", nil
}

// none is what a Row.Draw returns if it has no request to make.
var none wire.Frame

func ask[H any](code int32, header H) wire.Frame { return wire.NewRequest(code, 0, &header, nil) }

func askWithBody[B any](code int32, body B) wire.Frame {
	return wire.NewRequest(code, 0, nil, wire.MarshalBody(body))
}

// plain draws a request without arguments.
func plain(code int32) func(*Draw) wire.Frame {
	return func(*Draw) wire.Frame { return wire.NewRequest(code, 0, nil, nil) }
}

// around draws from a range: mostly its ends, one beyond them, or else any number inside.
func (d *Draw) around(first, last int64) int64 {
	inside := d.Rnd.Between(first, max(first, last))
	return setup.Pick(d.Rnd, first-1, first, first, inside, inside, inside, last, last, last+1)
}
