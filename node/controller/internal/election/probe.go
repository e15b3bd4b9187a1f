package election

import (
	"time"

	"lockstep/node"
	"lockstep/node/controller/internal/env"
	"lockstep/node/wire"
)

// probe is a connection to a suspect master's client port. It stays open once accepted:
// an exiting process may close its listener last, and resets the probe when it does.
type probe struct {
	session node.SessionID // 0: none
	next    node.Time      // earliest next dial; 0 until a probe has ended
	refused bool
}

func (p *probe) dial(en *env.Env, now node.Time, addr string) {
	if p.session == 0 && now >= p.next {
		p.session = en.Dial(wire.Remoting, addr)
	}
}

func (p *probe) end(en *env.Env) {
	if p.session != 0 {
		en.HangUp(p.session)
	}
	*p = probe{}
}

// down records how a probe ended. The first retry is immediate, later ones wait a tick.
func (p *probe) down(now node.Time, tick time.Duration, reason string) {
	if p.next != 0 {
		now = now.Add(tick)
	}
	*p = probe{next: max(now, 1), refused: node.DialRefused(reason)}
}
