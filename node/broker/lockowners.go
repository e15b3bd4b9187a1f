package broker

import (
	"cmp"
	"encoding/binary"
	"slices"

	"lockstep/internal/ha"
	"lockstep/internal/varint"
)

// lockOwners is the replicated part of the queue locks: who owns each. When a lock ends
// is not replicated, because the brokers share no clock.
type lockOwners map[lockKey]lockOwner

type lockKey struct {
	group, topic string
	queue        int32
}

type lockOwner struct {
	client  string
	granted ha.LogOffset // end of the record that granted the lock
}

// put applies an entry of the record that ends at end.
func (l lockOwners) put(e *metaEntry, end ha.LogOffset) {
	if k := (lockKey{e.name, e.topic, e.queue}); e.client == "" {
		delete(l, k)
	} else {
		l[k] = lockOwner{e.client, end}
	}
}

// keepGrants dates the locks of a checkpoint that ends at end: repeating a grant does not
// make it unconfirmed again.
func (l lockOwners) keepGrants(before lockOwners, end ha.LogOffset) {
	for k, owner := range l { // tidy:unordered each lock is judged alone
		if owner.granted = end; before[k].client == owner.client {
			owner = before[k]
		}
		l[k] = owner
	}
}

// entries lists the locks in canonical order.
func (l lockOwners) entries() []metaEntry {
	keys := make([]lockKey, 0, len(l))
	for k := range l { // tidy:unordered sorted below
		keys = append(keys, k)
	}
	slices.SortFunc(keys, func(a, b lockKey) int {
		return cmp.Or(cmp.Compare(a.group, b.group), cmp.Compare(a.topic, b.topic), cmp.Compare(a.queue, b.queue))
	})
	out := make([]metaEntry, len(keys))
	for i, k := range keys {
		out[i] = k.entry(l[k].client)
	}
	return out
}

// entry gives the lock to a client; "" ends it.
func (k lockKey) entry(client string) metaEntry {
	return metaEntry{kind: metaPutLock, name: k.group, topic: k.topic, queue: k.queue, client: client}
}

func appendLock(b []byte, e *metaEntry) []byte {
	b = appendText(appendText(b, e.name), e.topic)
	return appendText(binary.AppendUvarint(b, uint64(e.queue)), e.client)
}

func decodeLock(e metaEntry, p []byte) (metaEntry, error) {
	r := varint.Reader{Rest: p}
	e.name, e.topic = string(r.Bytes(maxMetaName)), string(r.Bytes(maxMetaName))
	e.queue, e.client = int32(r.Uint(maxQueues-1)), string(r.Bytes(maxMetaName))
	if r.Err != nil || len(r.Rest) > 0 || e.name == "" || e.topic == "" {
		return e, errMetaShort
	}
	return e, nil
}
