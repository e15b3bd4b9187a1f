package vfs

// Location says whether the path of a file system still leads to the directories that it has open.
type Location uint8

// The locations, from the best to the worst.
const (
	// InPlace says that a restart would open the same directories, perhaps through a new link.
	InPlace Location = iota
	// LocationUnknown says that the path could not be looked up. That proves nothing.
	LocationUnknown
	// Displaced says that the path leads to another directory, or to none.
	Displaced
)

// Locator is an FS that stays with its open directories when somebody renames or covers them.
type Locator interface {
	// Locate looks the path up anew, and compares it with the open directories.
	Locate() Location
}

// Locate asks a Locator. Any other file system is InPlace.
func Locate(fsys FS) Location {
	if l, ok := fsys.(Locator); ok {
		return l.Locate()
	}
	return InPlace
}

// Locate implements Locator. It asks no fault, and counts for none.
func (m *Mem) Locate() Location {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.location
}

// SetLocation sets what Locate reports. The files stay usable, as those of a renamed directory do.
func (m *Mem) SetLocation(l Location) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.location = l
}
