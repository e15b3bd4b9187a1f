package phase

import (
	"errors"
	"strings"
	"testing"

	"lockstep/node"
	"lockstep/storage"
)

var (
	whole   = &storage.Recovered{}
	damaged = &storage.Recovered{Hole: &storage.Hole{}}
)

// events are the columns of the table.
var events = []func(*Phase){
	func(p *Phase) { p.Wait(AtHole, damaged) },
	func(p *Phase) { p.Wait(Moved, whole) },
	func(p *Phase) { p.Wait(BeforeLeading, whole) },
	func(p *Phase) { _ = p.Run(func() error { return nil }) },
	func(p *Phase) { _ = p.Run(func() error { return errors.New("refused") }) },
	func(p *Phase) { p.Advance(Draining) },
	func(p *Phase) { p.Advance(Closed) },
	func(p *Phase) { p.Fork("another record") },
}

// table has the phase after each event. A name is the state's letter and the step. "-" is a failed assertion.
var table = map[string]string{
	//     hole moved lead run fail drain close fork
	"N0": "H0   M0    B0   R0  N0   -     -     -",
	"H0": "H0   M0    B0   R0  H0   H1    H2    -",
	"H1": "H0   M0    B0   R0  H1   H1    H2    -",
	"H2": "H0   M0    B0   R0  H2   H2    H2    -",
	"M0": "H0   M0    B0   R0  M0   M1    M2    -",
	"M1": "H0   M0    B0   R0  M1   M1    M2    -",
	"M2": "H0   M0    B0   R0  M2   M2    M2    -",
	"B0": "H0   M0    B0   R0  B0   B1    B2    -",
	"B1": "H0   M0    B0   R0  B1   B1    B2    -",
	"B2": "H0   M0    B0   R0  B2   B2    B2    -",
	"R0": "-    -     -    -   -    -     -     F0",
	"F0": "-    -     -    -   -    -     -     F0",
}

func nameOf(p Phase) string { return string([]byte{"NHMBRF"[p.State()], '0' + byte(p.Step())}) }

func after(p Phase, event func(*Phase)) (next Phase, name string) {
	defer func() {
		if recover() != nil {
			name = "-"
		}
	}()
	event(&p)
	return p, nameOf(p)
}

func TestEveryStateAndEvent(t *testing.T) {
	seen := map[string]bool{"N0": true, "-": true}
	for queue := []Phase{{}}; len(queue) > 0; queue = queue[1:] {
		p := queue[0]
		exiting := p
		exiting.End(node.Exit{Reason: "stopped"})
		checkQueries(t, p, nameOf(p))
		checkQueries(t, exiting, nameOf(p))
		for i, want := range strings.Fields(table[nameOf(p)]) {
			next, got := after(p, events[i])
			nextExiting, gotExiting := after(exiting, events[i])
			if got != want || gotExiting != want {
				t.Errorf("event %d leads from %s to %s, and with an exit to %s; want %s", i, nameOf(p), got, gotExiting, want)
			}
			if got != "-" && (next.Exit() != nil || nextExiting.Exit() == nil) {
				t.Errorf("event %d in %s changes the exit", i, nameOf(p))
			}
			if !seen[got] {
				seen[got] = true
				queue = append(queue, next)
			}
		}
	}
	if len(seen) != len(table)+1 {
		t.Errorf("the events reach %v", seen)
	}
}

func checkQueries(t *testing.T, p Phase, name string) {
	in := func(letters string) bool { return strings.Contains(letters, name[:1]) }
	open := in("HMB") && name[1] == '0' && p.Exit() == nil
	for query, right := range map[string]bool{
		"State":      nameOf(p) == name,
		"Found":      (p.Found() != nil) == in("HMB"),
		"Hole":       (p.Hole() != nil) == in("H"),
		"Checking":   p.Checking() == in("MB"),
		"Halted":     p.Halted() == !in("R"),
		"Usable":     p.Usable() == (open || in("R")),
		"ForkReason": (p.ForkReason() != "") == in("F"),
	} {
		if !right {
			t.Errorf("%s is wrong in %s with the exit %v", query, name, p.Exit())
		}
	}
}

func TestPartsOpenOnARunningBroker(t *testing.T) {
	var p Phase
	p.Wait(AtHole, damaged)
	refused := errors.New("refused")
	err := p.Run(func() error {
		checkQueries(t, p, "R0")
		return refused
	})
	if !errors.Is(err, refused) {
		t.Errorf("Run returns %v", err)
	}
}

func TestFirstForkCounts(t *testing.T) {
	p := Phase{state: Running}
	if !p.Fork("first") || p.Fork("second") || p.ForkReason() != "first" {
		t.Errorf("the reason is %q", p.ForkReason())
	}
}
