package authority

import (
	"time"

	"lockstep/node"
)

// lateness notices a controller whose answers keep arriving after a request would have timed out.
// Heartbeats still work then, so the broker looks alive and can be elected. Its requests must therefore
// wait longer, or it would learn neither its role nor its set.
type lateness struct {
	// since is when the first answer of an unbroken series of late ones arrived, or 0.
	since node.Time
	// roundTrip is that of the newest heartbeat that left after then, or 0. The answers that a pause
	// or a stall has held back do not count, because they were all asked for earlier.
	roundTrip time.Duration
}

func (l *lateness) note(sent, answered node.Time, timeout time.Duration) {
	switch {
	case answered < sent.Add(timeout):
		*l = lateness{}
	case l.since == 0:
		l.since = answered
	case sent >= l.since:
		l.roundTrip = answered.Sub(sent)
	}
}

// timeoutOf is how long a request to a controller waits for its answer. c may be nil.
func (ln *Link) timeoutOf(c *controllerConn) time.Duration {
	if c == nil {
		return ln.o.ControllerRequestTimeout
	}
	return ln.o.ControllerRequestTimeout + c.late.roundTrip
}

// RequestTimeout is how long a request to the leading controller waits for its answer.
func (ln *Link) RequestTimeout() time.Duration { return ln.timeoutOf(ln.reg.lead) }
