package inspect

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"lockstep/node"
	"lockstep/sim"
)

// Breakpoint names the steps of a node whose time is printed as At.
type Breakpoint struct {
	Node string
	At   time.Duration
	// Precision is the unit of the last digit with which At was printed.
	Precision time.Duration

	hits    int
	nearest time.Duration // the node's step that is closest to At, or 0
}

// Break is called just before each step that a Breakpoint names. It does nothing: a debugger stops here.
//
//go:noinline
func Break(name string, at time.Duration, machine node.Machine) {
	_, _, _ = name, at, machine
}

// Observe attaches the breakpoint to a world that has no other Tap.
func (b *Breakpoint) Observe(w *sim.World) {
	t := newTracer(w)
	t.terse = true
	t.beforeStep = func(name string) {
		if name != b.Node {
			return
		}
		off := (t.now() - b.At).Abs()
		if b.nearest == 0 || off < (b.nearest-b.At).Abs() {
			b.nearest = t.now()
		}
		if off <= b.Precision/2 {
			b.hits++
			Break(name, t.now(), w.Machine(name))
		}
	}
}

// Hits is how many steps the finished run, which had these nodes, has stopped at. None is an error.
func (b *Breakpoint) Hits(nodes []string) (int, error) {
	switch {
	case b.hits > 0:
		return b.hits, nil
	case b.nearest > 0:
		return 0, fmt.Errorf("%s takes no step at %v; its nearest is at %.6fs", b.Node, b.At, b.nearest.Seconds())
	case slices.Contains(nodes, b.Node):
		return 0, fmt.Errorf("%s takes no step in this run", b.Node)
	}
	return 0, fmt.Errorf("this run has no node %q; it has %s", b.Node, strings.Join(nodes, " "))
}
