package metadata

import "lockstep/storage"

// Change names the topic or the group whose settings or positions have changed. The zero Change may concern all of them.
type Change struct{ Topic, Group string }

func (md *Tables) announce(c Change) {
	if md.OnChanged != nil {
		md.OnChanged(c)
	}
}

// announceChanges calls OnChanged for a record that was just applied, and has changed topics or groups.
func (md *Tables) announceChanges(record []byte) {
	h, rest, _ := storage.ParseMetaHeader(record)
	if h.Checkpoint || md.replaying {
		md.announce(Change{})
		return
	}
	entries, _ := decodeEntries(h.Version, rest) // they were just applied
	for i := range entries {
		switch e := &entries[i]; e.Kind {
		case PutTopic, DropTopic:
			md.announce(Change{Topic: e.Name})
		case PutGroup, DropGroup, DropOffsets:
			md.announce(Change{Group: e.Name})
		}
	}
}

// noteReset precedes a record that moves a group's positions.
func (md *Tables) noteReset(group string) {
	md.resetCount++
	md.announce(Change{Group: group})
}
