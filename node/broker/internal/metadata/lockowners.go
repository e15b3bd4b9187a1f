package metadata

import (
	"encoding/binary"
	"slices"

	"lockstep/internal/ha"
	"lockstep/internal/varint"
	"lockstep/node/broker/internal/names"
)

// lockOwners is the replicated part of the queue locks: who owns each. When a lock ends
// is not replicated, because the brokers share no clock.
type lockOwners map[LockKey]lockOwner

// LockKey names a queue of a consumer group.
type LockKey struct {
	Group, Topic string
	Queue        int32
}

type lockOwner struct {
	Client  string
	Granted ha.LogOffset // end of the record that granted the lock
}

func (st *State) putLock(e *Entry) {
	k := LockKey{e.Name, e.Topic, e.Queue}
	_, known := st.Locks[k]
	if known {
		st.LockEnded = st.end
	}
	if e.Client == "" {
		delete(st.Locks, k)
	} else {
		st.Locks[k] = lockOwner{e.Client, st.end}
	}
	if st.lockOrder.note(LockRow{k, e.Client}) {
		st.LockRows()
	}
}

// LockRow is a lock with its owner.
type LockRow struct {
	LockKey
	Client string
}

// lockOrder keeps the locks in order. It repeats their owners, because looking each lock up would
// take most of a checkpoint's time.
type lockOrder struct {
	sorted  []LockRow
	changed []LockKey // sorted may lack these, or have them with a former owner
}

// note takes a lock that was granted or has ended, and reports whether enough wait to be sorted in.
func (o *lockOrder) note(row LockRow) (sortNow bool) {
	n := len(o.sorted)
	isLast := n == 0 || compareQueues(o.sorted[n-1].LockKey, row.LockKey) < 0
	if isLast && row.Client != "" { // as all locks of a checkpoint are
		o.sorted = append(o.sorted, row)
		return false
	}
	o.changed = append(o.changed, row.LockKey)
	return len(o.changed) >= max(minUnsorted, n/8)
}

// LockRows lists the locks in order. The list never changes, and nobody may change it.
func (st *State) LockRows() []LockRow {
	o := &st.lockOrder
	if len(o.changed) == 0 {
		return o.sorted
	}
	slices.SortFunc(o.changed, compareQueues)
	rows, rest := make([]LockRow, 0, len(st.Locks)), o.sorted
	for _, k := range slices.Compact(o.changed) {
		below, listed := slices.BinarySearchFunc(rest, k, func(row LockRow, k LockKey) int {
			return compareQueues(row.LockKey, k)
		})
		rows, rest = append(rows, rest[:below]...), rest[below:]
		if listed {
			rest = rest[1:]
		}
		if owner, held := st.Locks[k]; held {
			rows = append(rows, LockRow{k, owner.Client})
		}
	}
	*o = lockOrder{sorted: append(rows, rest...)}
	return o.sorted
}

// keepGrants dates the locks of a checkpoint that ends at end: repeating a grant does not
// make it unconfirmed again.
func (l lockOwners) keepGrants(before lockOwners, end ha.LogOffset) {
	for k, owner := range l { // tidy:unordered each lock is judged alone
		owner.Granted = end
		if before[k].Client == owner.Client {
			owner = before[k]
		}
		l[k] = owner
	}
}

// Entry gives the lock to a client; "" ends it.
func (k LockKey) Entry(client string) Entry {
	return Entry{Kind: PutLock, Name: k.Group, Topic: k.Topic, Queue: k.Queue, Client: client}
}

func appendLock(b []byte, k LockKey, client string) []byte {
	b = appendText(appendText(b, k.Group), k.Topic)
	return appendText(binary.AppendUvarint(b, uint64(k.Queue)), client)
}

func decodeLock(e Entry, p []byte) (Entry, error) {
	r := varint.Reader{Rest: p}
	e.Name, e.Topic = string(r.Bytes(MaxMetaName)), string(r.Bytes(MaxMetaName))
	e.Queue, e.Client = int32(r.Uint(names.MaxQueues-1)), string(r.Bytes(MaxMetaName))
	if r.Err != nil || len(r.Rest) > 0 || e.Name == "" || e.Topic == "" {
		return e, errMetaShort
	}
	return e, nil
}
