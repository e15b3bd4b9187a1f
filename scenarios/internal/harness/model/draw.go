package model

import (
	"slices"
	"time"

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
	if addr, requests := m.tour(rnd, healing); requests != nil {
		return addr, requests
	}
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

// tour makes every request of the first broker that is found waiting for its store. Drawn requests would seldom meet one.
func (m *Model) tour(rnd *prng.Source, healing bool) (addr string, requests []wire.Frame) {
	const usualStart = 500 * time.Millisecond
	i := slices.IndexFunc(m.serverNodes, func(name string) bool {
		p := m.processes[name]
		return p != nil && p.broker != nil && !p.broker.recovered && m.world.Now()-p.started > int64(usualStart)
	})
	if m.toured || i < 0 {
		return "", nil
	}
	m.toured, addr = true, setup.Addr(m.serverNodes[i], setup.BrokerPort)
	for _, row := range brokers.drawn {
		if f := row.Draw(&Draw{Model: m, Rnd: rnd, Node: m.serverNodes[i], Addr: addr, Healing: healing}); f.Head.Code != 0 {
			requests = append(requests, f)
		}
	}
	return addr, requests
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
