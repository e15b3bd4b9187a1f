package stockclient

import (
	"maps"
	"slices"
	"time"

	"lockstep/node/wire"
)

// requestTimeout is not shortened, because it must outlast a relay's hold.
const requestTimeout = 5 * time.Second

// Route has the addresses of one broker group by broker id. The master has the id 0.
type Route map[int64]string

func (r Route) master() string { return r[0] }

// addresses lists the master's first.
func (r Route) addresses() (all []string) {
	for _, id := range slices.Sorted(maps.Keys(r)) {
		all = append(all, r[id])
	}
	return all
}

// pollRoute keeps the old route if there is no answer.
func (c *Consumer) pollRoute(then func()) {
	c.app.FindRoute(func(found Route) {
		if len(found) > 0 {
			c.route = found
		}
		then()
	})
}

// coordinator is where the consumer rebalances and commits, or "".
func (c *Consumer) coordinator() string {
	if c.route.master() == "" && c.Client.KeepsOffsetsAtSlave && len(c.route) > 0 {
		return c.route.addresses()[0]
	}
	return c.route.master()
}

// Ask sends a request. done gets any answer, or nil after the time-out, which also closes the connection.
func (c *Consumer) Ask(addr string, f wire.Frame, done func(answer *wire.Frame)) {
	open := true
	end := func(answer *wire.Frame) {
		if open && c.running() {
			open = false
			done(answer)
		}
	}
	c.send(addr, f, func(f wire.Frame) { c.transport.Ask(addr, f, end) })
	c.later(requestTimeout, func() {
		if open {
			c.transport.HangUp(addr)
			end(nil)
		}
	})
}

// tell sends a request whose answer the client would discard.
func (c *Consumer) tell(addr string, f wire.Frame) {
	if !c.Client.OmitsOneWayFlag {
		f.Head.Flag = wire.FlagOneway
	}
	c.send(addr, f, func(f wire.Frame) { c.transport.Post(addr, f, nil) })
}

// send lets post deliver a request in the client's name. A heartbeat on a new connection follows the request that has opened it.
func (c *Consumer) send(addr string, f wire.Frame, post func(wire.Frame)) {
	if !slices.Contains(c.dialled, addr) {
		c.dialled = append(c.dialled, addr)
	}
	connects := !c.transport.Connected(addr)
	if connects {
		c.connects[addr]++
	}
	c.Client.Announce(&f.Head)
	post(f)
	greets := connects && c.Client.HeartbeatsOnConnect && c.joined && f.Head.Code != wire.ReqHeartbeat
	if greets && slices.Contains(c.route.addresses(), addr) {
		c.Ask(addr, c.heartbeatRequest(), func(*wire.Frame) {})
	}
}

// connection names one of a consumer's connections.
type connection struct {
	addr   string
	number int
}

func (c *Consumer) connectionTo(addr string) connection { return connection{addr, c.connects[addr]} }

func succeeded(answer *wire.Frame) bool { return answer != nil && answer.Head.Code == wire.CodeSuccess }
