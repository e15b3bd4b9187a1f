package damage

import (
	"fmt"
	"slices"
	"strings"

	"lockstep/internal/prng"
	"lockstep/node/broker"
	"lockstep/storage/vfs/spoil"
)

// Role is what a damaged node was when it stopped.
type Role string

// The roles of brokers, and those of controllers.
const (
	Master   Role = "master"
	Slave    Role = "slave"
	Leader   Role = "leader"
	Follower Role = "follower"
)

func (r Role) ofController() bool { return r == Leader || r == Follower }

// peer is the role of the node with which a store is mixed up.
func (r Role) peer() Role {
	return map[Role]Role{Master: Slave, Slave: Master, Leader: Follower, Follower: Leader}[r]
}

// Damage to a whole store that takes a second node.
const (
	Copied  spoil.Kind = "copied"  // from a peer, which goes on running
	Swapped spoil.Kind = "swapped" // with a peer's
)

// Fault is one damaged structure.
type Fault struct {
	Role      Role
	Structure spoil.Label
	Kind      spoil.Kind
}

// Place is the cluster of a cell, and how its damaged nodes stop.
type Place struct {
	Mode broker.Mode
	// Nodes is the number of brokers, or of controllers if those are damaged.
	Nodes int
	Crash bool
}

// Cell is one run: the nodes stop, are damaged, and start again.
type Cell struct {
	Place
	Faults []Fault
	// Moved makes the damaged brokers return at new addresses.
	Moved bool
	// Circumstance is what else is true of the group, or "".
	Circumstance Circumstance
	// unclean lets the controllers elect a replica that may lack messages.
	unclean bool
	// Seed draws the timing, the flipped bits and the older versions.
	Seed uint64
}

// String names the cell.
func (c Cell) String() string {
	words := []string{c.Mode.String(), fmt.Sprint(c.Nodes), map[bool]string{false: "stop", true: "crash"}[c.Crash]}
	for _, f := range c.Faults {
		words = append(words, fmt.Sprintf("%s %s %s", f.Role, f.Structure, f.Kind))
	}
	if c.Moved {
		words = append(words, "moved")
	}
	if c.Circumstance != "" {
		words = append(words, string(c.Circumstance))
	}
	return strings.Join(words, " ")
}

func (c Cell) ofControllers() bool { return c.Faults[0].Role.ofController() }

// site is a role in a place.
type site struct {
	Place
	role Role
}

var modes = []broker.Mode{broker.ModeController, broker.ModeClassic, broker.ModeDLedger}

func sites() (all []site) {
	for _, crash := range []bool{false, true} {
		for _, mode := range modes {
			all = append(all, site{Place{mode, 1, crash}, Master}, site{Place{mode, 3, crash}, Master}, site{Place{mode, 3, crash}, Slave})
		}
		mode := broker.ModeController
		all = append(all, site{Place{mode, 1, crash}, Leader}, site{Place{mode, 3, crash}, Leader}, site{Place{mode, 3, crash}, Follower})
	}
	return all
}

// faults lists what can happen at a site, from the files of a store that has run there.
func (s site) faults(seed uint64) (all []Fault, err error) {
	structures, err := survey(Cell{Place: s.Place, Faults: []Fault{{Role: s.role}}, Seed: seed})
	for _, x := range structures {
		kinds := spoil.Kinds()
		if x.Label == spoil.WholeStore && s.Nodes > 1 {
			kinds = append(kinds, Copied, Swapped)
		}
		if !s.role.ofController() && strings.Contains(string(x.Label), ":") {
			kinds = append(kinds, Exchanged)
		}
		for _, kind := range kinds {
			all = append(all, Fault{s.role, x.Label, kind})
		}
	}
	return all, err
}

// singlesAt lists every cell with one fault at some sites.
func singlesAt(sites []site, seed uint64) (cells []Cell, err error) {
	for _, s := range sites {
		faults, err := s.faults(seed)
		if err != nil {
			return nil, err
		}
		for _, f := range faults {
			cells = append(cells, Cell{Place: s.Place, Faults: []Fault{f}, Seed: seed})
		}
	}
	return cells, nil
}

// Pairs draws n cells from the single faults of brokers: two structures of one broker, or one on
// each of two replicas. Half of the groups have two brokers.
func Pairs(singles []Cell, n int, rnd *prng.Source) (cells []Cell) {
	singles = slices.DeleteFunc(slices.Clone(singles), func(c Cell) bool {
		return c.ofControllers() || c.Faults[0].Kind == Copied || c.Faults[0].Kind == Swapped
	})
	ofLog := slices.DeleteFunc(slices.Clone(singles), func(c Cell) bool { return !c.Faults[0].holdsLog() })
	draw := func() Cell {
		from := singles
		if rnd.Chance(1, 4) {
			from = ofLog
		}
		return from[rnd.Intn(len(from))]
	}
	for len(cells) < n {
		c, other := draw(), draw()
		for other.Place != c.Place {
			other = draw()
		}
		a, b := c.Faults[0], other.Faults[0]
		if a.Role == b.Role && (a.within(b) || b.within(a)) {
			continue
		}
		if c.Nodes > 1 && rnd.Chance(1, 2) {
			c.Nodes = 2
		}
		c.Faults, c.Moved, c.Seed = []Fault{a, b}, rnd.Chance(1, 3), rnd.Uint64()
		cells = append(cells, c)
	}
	return cells
}

// within reports whether another fault's structure is, or contains, this one's.
func (f Fault) within(other Fault) bool {
	return other.Structure == spoil.WholeStore || strings.HasPrefix(string(f.Structure), string(other.Structure))
}

// holdsFloor reports whether the structure has the file that says how long the log was.
func (f Fault) holdsFloor() bool { return Fault{Structure: "lockstep/floor"}.within(f) }

// holdsLog reports whether the structure is, or contains, a part of a broker's log.
func (f Fault) holdsLog() bool {
	return f.Structure == spoil.WholeStore || strings.HasPrefix(string(f.Structure), "commitlog/")
}

// holdsOriginal reports whether the structure has something that no other file of its store has: a
// part of the log, or every copy of the store's id.
func (f Fault) holdsOriginal() bool { return f.holdsLog() || f.Structure == "lockstep/" }

// holdsStoreID reports whether the structure has every copy of the store's id.
func (f Fault) holdsStoreID() bool { return Fault{Structure: "lockstep/"}.within(f) }

// holdsClaim reports whether the structure has a file by which a store shows that it was not rolled back.
func (f Fault) holdsClaim() bool {
	return f.holdsFloor() || Fault{Structure: "lockstep/boot"}.within(f)
}

// traceless reports whether the fault leaves a store that could be a sound one.
func (f Fault) traceless() bool {
	return f.Structure == spoil.WholeStore && (f.Kind == spoil.Missing || f.Kind == spoil.Empty || f.Kind == spoil.Older)
}
