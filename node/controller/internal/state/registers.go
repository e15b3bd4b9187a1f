package state

import (
	"cmp"
	"slices"

	"lockstep/node/wire"
)

// Register is a named value beside the record of the groups, kept by the same log:
// what tools and tests need that want one agreed value. Nothing of the groups
// depends on it.
type Register struct{ Name, Value string }

// Bounds of registers; all of them fit a snapshot beside everything else.
const (
	// maxRegisters bounds their number.
	maxRegisters = 8192
	// MaxRegister bounds a name and a value, bytes.
	MaxRegister = 256
)

// FindRegister returns the place of a register, and whether it exists.
func (s *State) FindRegister(name string) (int, bool) {
	return slices.BinarySearchFunc(s.Registers, name, func(r Register, name string) int { return cmp.Compare(r.Name, name) })
}

// WriteRegister sets a register.
type WriteRegister struct{ Name, Value string }

func (c *WriteRegister) kind() commandKind { return kindWrite }

func (c *WriteRegister) put(w *writer) {
	w.Text(c.Name)
	w.Text(c.Value)
}

func (c *WriteRegister) apply(s *State) Outcome {
	i, found := s.FindRegister(c.Name)
	switch {
	case found:
		s.Registers[i].Value = c.Value
	case len(s.Registers) >= maxRegisters:
		return refused(wire.CodeRegistersFull, "there are %d registers already", maxRegisters)
	default:
		s.Registers = slices.Insert(s.Registers, i, Register{c.Name, c.Value})
	}
	return Outcome{}
}

// SwapRegister sets a register that has a certain value, or with create one that was
// never written.
type SwapRegister struct {
	Name, From, To string
	Create         bool
}

func (c *SwapRegister) kind() commandKind {
	if c.Create {
		return kindPut
	}
	return kindSwap
}

func (c *SwapRegister) put(w *writer) {
	w.Text(c.Name)
	w.Text(c.From)
	w.Text(c.To)
}

func (c *SwapRegister) apply(s *State) Outcome {
	i, found := s.FindRegister(c.Name)
	switch {
	case !found && c.Create:
		return (&WriteRegister{c.Name, c.To}).apply(s)
	case !found:
		return refused(wire.CodeRegisterNotExist, "register %q was never written", c.Name)
	case s.Registers[i].Value != c.From:
		return refused(wire.CodeRegisterDiffers, "register %q has the value %q", c.Name, s.Registers[i].Value)
	}
	s.Registers[i].Value = c.To
	return Outcome{}
}
