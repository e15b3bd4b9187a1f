package host

import (
	"os"
	"time"

	"lockstep/node"
)

// echoTime is how long after the first signal another one of the same kind is taken
// for the same request: GNU timeout sends SIGTERM to its child and then to the whole
// process group.
const echoTime = 100 * time.Millisecond

// FirstSignal is the signal that asked a process to stop, and when it came.
type FirstSignal struct {
	Signal os.Signal
	At     node.Time
}

// Echo reports whether a later signal says no more than the first: it is of the same
// kind and hardly later. Any other asks to stop at once.
func (f *FirstSignal) Echo(s os.Signal, at node.Time) bool {
	return s == f.Signal && at.Sub(f.At) < echoTime
}

// Second waits for the signal that asks to stop at once.
func (f *FirstSignal) Second(signals <-chan os.Signal, clock Clock) os.Signal {
	for {
		if s := <-signals; !f.Echo(s, clock().Mono) {
			return s
		}
	}
}
