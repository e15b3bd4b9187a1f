package workload

import (
	"strconv"
	"time"

	"lockstep/internal/prng"
	"lockstep/node/broker"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness/setup"
)

// Clients count in one of the controllers' registers by compare-and-swap. No two may win the same step,
// and a read shows every step that was won before it began.
var _ = register(Workload{Name: "registers", Probe: probeRegister,
	SetUp: func(_ *prng.Source, s *setup.Setup) bool { return s.Mode == broker.ModeController },
	Start: func(c *Client) {
		r := &counter{Client: c, won: map[int]bool{}}
		if c.Setup.Controllers > 0 {
			c.Every(400*time.Millisecond, func() { setup.Pick(c.Rnd, r.read, r.step)() })
		}
	},
})

const counterName = "drill-counter"

type counter struct {
	*Client
	known int          // the highest value that a controller has answered with
	tried int          // the highest value that a swap has asked for
	won   map[int]bool // the values that a swap has succeeded with
}

func (c *counter) read() {
	least := c.known
	c.post.Post(c.Controller(), wire.NewRequest(wire.ReqReadRegister, 0, &wire.RegisterRequest{Name: counterName}, nil), func(f *wire.Frame) {
		h := wire.RegisterResponse{Value: "0"}
		if f.Head.Code != wire.CodeRegisterNotExist && (f.Head.Code != wire.CodeSuccess || f.Header(&h) != nil) {
			return
		}
		value, err := strconv.Atoi(h.Value)
		if err != nil || value < least || value > c.tried {
			c.Fail("registers", "stale-read", "the counter reads %q; %d was answered before, and at most %d was asked for", h.Value, least, c.tried)
		}
		c.known = max(c.known, value)
	})
}

func (c *counter) step() {
	to := c.known + 1
	c.tried = max(c.tried, to)
	h := &wire.RegisterRequest{Name: counterName, From: strconv.Itoa(to - 1), Value: strconv.Itoa(to), Create: to == 1}
	for range c.Rnd.Between(1, 2) {
		c.Ask(c.Controller(), wire.NewRequest(wire.ReqSwapRegister, 0, h, nil), func(*wire.Frame) {
			if c.won[to] {
				c.Fail("registers", "swapped-twice", "two requests have raised the counter to %d", to)
			}
			c.won[to], c.known = true, max(c.known, to)
			c.Mark("register swapped")
		})
	}
}

func probeRegister(p *probe) {
	if p.Setup.Controllers == 0 {
		return
	}
	name := p.unique()
	p.succeedAtLeader(headerRequest(wire.ReqSwapRegister, wire.RegisterRequest{Name: name, From: "0", Value: "1", Create: true}))
	p.succeedAtLeader(headerRequest(wire.ReqSwapRegister, wire.RegisterRequest{Name: name, From: "1", Value: "2"}))
	var got wire.RegisterResponse
	err := p.succeedAtLeader(headerRequest(wire.ReqReadRegister, wire.RegisterRequest{Name: name})).Header(&got)
	p.expect(err == nil && got.Value == "2", "a register reads %q after a swap to 2", got.Value)
}
