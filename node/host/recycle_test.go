package host

import (
	"strings"
	"testing"

	"lockstep/node"
	"lockstep/node/wire"
)

func TestABodyIsRecycledOnlyOnceItIsEncoded(t *testing.T) {
	const repeats = 16 << 10
	m := newToy(remoting())
	m.receive = func(m *toy, s node.SessionID, f *wire.Frame) {
		answer := m.fx.Begin(s)
		answer.Frame = wire.NewResponse(&f.Head, 0, nil, []byte(strings.Repeat(string(f.Body), repeats)))
		answer.Recycle = true
	}
	n := start(t, Options{Machine: m})
	recycled := 0
	look(t, n, func() {
		n.recycle = func(body []byte) {
			recycled++
			clear(body)
		}
	})
	p := connect(t, n.Addrs()[0], wire.Remoting)
	for _, burst := range []int{1, 100} { // the answer to one is written directly, and those to many by the writer
		var all []wire.Frame
		for i := range burst {
			all = append(all, request(i, body(i)))
		}
		p.send(all...)
		for i := range burst {
			p.expect(i, strings.Repeat(body(i), repeats))
		}
	}
	look(t, n, func() {
		if recycled == 0 {
			t.Error("no body was recycled")
		}
	})
}
