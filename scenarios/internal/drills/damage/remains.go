package damage

import (
	"bytes"
	"slices"

	"lockstep/checker"
	"lockstep/internal/ha"
	"lockstep/storage/vfs"
	"lockstep/storage/vfs/spoil"
)

// What the damage has left of each log. It is read from the disks, and no broker is asked.

// storedRecord is a record that a broker had before the damage.
type storedRecord struct {
	file string
	at   ha.LogOffset
	body []byte
	// intact says that the damaged disk still gives its bytes.
	intact bool
}

func (r storedRecord) isIntact() bool { return r.intact }

// records lists a broker's log as it stopped.
func (t *trial) records(name string) (list []storedRecord) {
	damaged := t.damaged[name].Clone()
	files, _, _ := spoil.Files(t.before[name], "commitlog") // a simulated disk lists its files
	for _, file := range files {
		was, _ := t.before[name].CachedFile(file)
		for at := 0; at < len(was); {
			r, err := checker.ParseRecord(was[at:])
			if err != nil { // padding, or the log's end
				break
			}
			list = append(list, storedRecord{file, r.Log, r.Body, holds(damaged, file, int64(at), was[at:at+r.Size])})
			at += r.Size
		}
	}
	return list
}

func holds(disk *vfs.Mem, file string, at int64, want []byte) bool {
	f, err := disk.Open(file)
	if err != nil {
		return false
	}
	got := make([]byte, len(want))
	n, _ := f.ReadAt(got, at) // an error leaves n short
	return f.Close() == nil && bytes.Equal(got[:n], want)
}

// splitAtDamage returns the records in front of a log's first damaged one, and the rest.
func (t *trial) splitAtDamage(name string) (front, rest []storedRecord) {
	all := t.records(name)
	n := 0
	for n < len(all) && all[n].intact {
		n++
	}
	return all[:n], all[n:]
}

// ackedAmong returns the acknowledged messages that some records hold.
func (t *trial) ackedAmong(records []storedRecord) []message {
	return slices.DeleteFunc(slices.Clone(t.acked), func(m message) bool {
		body := m.body()
		return !slices.ContainsFunc(records, func(r storedRecord) bool { return bytes.Equal(r.body, body) })
	})
}

// undamaged returns the messages that no remedy may lose: those in front of the first damage of a store that was not emptied.
// An operator who gives up a gap does so although a peer may have its messages.
func (t *trial) undamaged() []message {
	var kept []storedRecord
	for _, name := range t.others(t.emptied...) {
		front, _ := t.splitAtDamage(name)
		kept = append(kept, front...)
	}
	return t.ackedAmong(slices.DeleteFunc(kept, func(r storedRecord) bool { return r.at < t.skippedGap }))
}
