package namesrv

import (
	"bytes"
	"encoding/json"
	"hash/crc32"

	"lockstep/node/wire"
)

// A change of one keyed topic must not cost a save of all the others, so it is appended to a journal beside the KV file.
// The journal has one JSON value on each line: a journalHead, and then a rosterChange for each change.
//
//   - It only counts with the file that its head names. It is thus ignored after an earlier release has written the file.
//   - A crash can tear its last line. Reading stops there, and the first save after a start replaces the file.
//   - When it outgrows the file, the file is saved whole and the journal removed. So the bytes written for a change have a constant mean.

// leastJournalLimit is the size that the journal may reach beside a smaller file, in bytes.
const leastJournalLimit = 64 << 10

type journalHead struct {
	FileCRC uint32 `json:"fileCRC32"`
}

// rosterChange is a change of one entry of the file's first roster.
type rosterChange struct {
	Group  string      `json:"group"`
	Master string      `json:"master"`
	Topic  string      `json:"topic,omitempty"` // empty if only the master has changed
	Keyed  *keyedTopic `json:"keyed,omitempty"` // nil removes the topic
}

// apply ignores a change of an unknown group.
func (r roster) apply(c rosterChange) {
	entry, known := r[c.Group]
	if !known {
		return
	}
	entry.Master = c.Master
	if c.Keyed == nil {
		delete(entry.Keyed, c.Topic)
	} else {
		if entry.Keyed == nil {
			entry.Keyed = map[string]keyedTopic{}
		}
		entry.Keyed[c.Topic] = *c.Keyed
	}
	r[c.Group] = entry
}

// replay applies a journal to the first roster of a file, up to its first line that cannot be read.
func (r roster) replay(file, journal []byte) {
	first, changes, _ := bytes.Cut(journal, []byte("\n"))
	var head journalHead
	if json.Unmarshal(first, &head) != nil || head.FileCRC != crc32.ChecksumIEEE(file) {
		return
	}
	for line := range bytes.Lines(changes) {
		var c rosterChange
		if json.Unmarshal(line, &c) != nil {
			return
		}
		r.apply(c)
	}
}

// journal is the machine's account of that file.
type journal struct {
	head    journalHead
	size    int // with the save that is under way
	limit   int // 0 until this process has saved the KV file
	pending []byte
}

// restart begins the journal of a file that is about to be saved.
func (j *journal) restart(file []byte) {
	*j = journal{head: journalHead{crc32.ChecksumIEEE(file)}, limit: max(len(file), leastJournalLimit)}
}

// add queues a change. It reports false if the file should be saved whole instead.
func (j *journal) add(c rosterChange) bool {
	if j.size+len(j.pending) == 0 {
		j.pending = append(wire.MarshalBody(&j.head), '\n')
	}
	j.pending = append(append(j.pending, wire.MarshalBody(&c)...), '\n')
	return j.size+len(j.pending) <= j.limit
}

// changeRoster changes the current roster, and has that saved.
func (n *NameServer) changeRoster(c rosterChange) {
	n.rosters.apply(c)
	if kv := &n.kv; kv.enabled && !kv.due {
		kv.due = kv.failed || !kv.journal.add(c)
	}
}
