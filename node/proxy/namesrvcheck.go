package proxy

import (
	"math"
	"slices"
	"time"

	"lockstep/node"
	"lockstep/node/internal/relay"
	"lockstep/node/wire"
)

const (
	// lookupPatience is how long a lookup waits before the name servers are pinged. It is also how much
	// later than another a name server may answer that ping.
	lookupPatience = 150 * time.Millisecond
	// pingOpaque tells a ping from the relay's watch on the same connection.
	pingOpaque = math.MaxInt32
)

// namesrvCheck takes lookups away from a name server that is silent while another answers.
//
// The relay sends all lookups to one name server, and by itself notices its silence only when the watch
// there times out. That takes longer than clients wait. So while a lookup waits, the check pings every name
// server on the watch's connection. If the one in use falls behind another, the check ends its watch, and
// the relay repeats the lookups elsewhere. Name servers are compared with each other, not with a time limit,
// so a slow link to all of them changes nothing. While lookups are answered, the check sends nothing.
type namesrvCheck struct {
	relay   *relay.Relay
	watches []*watch
	lookups map[node.SessionID]int // unanswered requests of remoting clients for the name server
	pingAt  node.Time              // Never while no lookup waits
}

// watch is the relay's connection to one name server.
type watch struct {
	session  node.SessionID
	addr     string
	up       bool
	pinged   bool      // it owes the answer
	silentAt node.Time // Never unless it owes an answer that another name server has given
}

func newNamesrvCheck(r *relay.Relay) *namesrvCheck {
	return &namesrvCheck{relay: r, lookups: map[node.SessionID]int{}, pingAt: node.Never}
}

func (c *namesrvCheck) watchOn(s node.SessionID) *watch {
	for _, w := range c.watches {
		if w.session == s {
			return w
		}
	}
	return nil
}

func (c *namesrvCheck) sessionUp(s node.SessionID) {
	if w := c.watchOn(s); w != nil {
		w.up = true
	}
}

func (c *namesrvCheck) sessionDown(s node.SessionID) {
	delete(c.lookups, s)
	c.watches = slices.DeleteFunc(c.watches, func(w *watch) bool { return w.session == s })
}

// receive sees each frame before the relay does. It returns true for the answer to a ping, which is not for the relay.
func (c *namesrvCheck) receive(now node.Time, s node.SessionID, f *wire.Frame) bool {
	if !f.Head.Response() {
		if s&node.Dialled == 0 && !f.Head.Oneway() && c.relay.TargetOf(s) == c.relay.Lookup() {
			c.lookups[s]++
		}
		return false
	}
	if f.Head.Opaque != pingOpaque {
		return false
	}
	answered := c.watchOn(s)
	if answered == nil {
		return false
	}
	answered.pinged, answered.silentAt = false, node.Never
	for _, w := range c.watches {
		if w.pinged && f.Head.Code == wire.CodeSuccess {
			w.silentAt = min(w.silentAt, now.Add(lookupPatience))
		}
	}
	return true
}

// firstSilent returns the watch of the name server in use that is the first to count as silent, or nil.
func (c *namesrvCheck) firstSilent() (first *watch) {
	for _, w := range c.watches {
		if w.silentAt != node.Never && w.addr == c.relay.Lookup().Addr && (first == nil || w.silentAt < first.silentAt) {
			first = w
		}
	}
	return first
}

// dropSilent comes before the relay settles.
func (c *namesrvCheck) dropSilent(now node.Time, out *node.Effects) {
	for w := c.firstSilent(); w != nil && now >= w.silentAt; w = c.firstSilent() {
		out.Closes = append(out.Closes, w.session)
		c.sessionDown(w.session)
		c.relay.SessionDown(now, w.session)
	}
}

// observe follows the relay's watches and its answers to lookups in the effects of a step.
func (c *namesrvCheck) observe(fx *node.Effects) {
	for _, d := range fx.Dials {
		if !d.Relayed && c.watchOn(d.Session) == nil {
			c.watches = append(c.watches, &watch{session: d.Session, addr: d.Addr, silentAt: node.Never})
		}
	}
	for _, s := range fx.Closes {
		c.sessionDown(s)
	}
	for i := 0; i < len(fx.Sends) && len(c.lookups) > 0; i++ {
		switch to := fx.Sends[i].To; {
		case !fx.Sends[i].Frame.Head.Response():
		case c.lookups[to] > 1:
			c.lookups[to]--
		default:
			delete(c.lookups, to)
		}
	}
}

// ping asks the name servers again and again while a lookup waits.
func (c *namesrvCheck) ping(now node.Time, callWaits bool, out *node.Effects) {
	nobodyWaits := !callWaits && len(c.lookups) == 0
	if len(c.watches) < 2 || nobodyWaits {
		c.pingAt = node.Never
		return
	}
	if now < c.pingAt {
		c.pingAt = min(c.pingAt, now.Add(lookupPatience))
		return
	}
	c.pingAt = now.Add(lookupPatience)
	for _, w := range c.watches {
		if w.up && !w.pinged {
			w.pinged = true
			f := wire.NewRequest(wire.ReqGetClusterInfo, pingOpaque, nil, nil)
			wire.Seal(&f)
			out.Send(w.session, f)
		}
	}
}

func (c *namesrvCheck) deadline() node.Time {
	if w := c.firstSilent(); w != nil {
		return min(c.pingAt, w.silentAt)
	}
	return c.pingAt
}
