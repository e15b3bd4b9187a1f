package acl

import (
	"fmt"
	"slices"
	"strings"
)

// Action is a set of the actions of ACL 2.0.
type Action uint8

// The actions.
const (
	Pub Action = 1 << iota
	Sub
	Create
	Update
	Delete
	Get
	List
	// LoseData overrides a safeguard for acknowledged messages. All does not include it.
	LoseData

	All = Pub | Sub | Create | Update | Delete | Get | List
)

var actionNames = [...]string{"Pub", "Sub", "Create", "Update", "Delete", "Get", "List", "LoseData"}

// Names lists the actions as mqadmin spells them.
func (a Action) Names() (names []string) {
	if a&All == All {
		names, a = []string{"All"}, a&^All
	}
	for i, name := range actionNames {
		if a&(1<<i) != 0 {
			names = append(names, name)
		}
	}
	return names
}

// String lists the actions as alternatives.
func (a Action) String() string { return strings.Join(a.Names(), " or ") }

// ParseActions reads action names in any letter case.
func ParseActions(names []string) (a Action, err error) {
	for _, name := range names {
		name = strings.TrimSpace(name)
		switch i := slices.IndexFunc(actionNames[:], func(n string) bool { return strings.EqualFold(n, name) }); {
		case i >= 0:
			a |= 1 << i
		case strings.EqualFold(name, "All"):
			a |= All
		default:
			return 0, fmt.Errorf("action %.40q is unknown: write All, %s", name, strings.Join(actionNames[:], ", "))
		}
	}
	return a, nil
}
