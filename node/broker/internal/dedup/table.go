package dedup

import (
	"encoding/binary"
	"math/bits"
	"slices"

	"lockstep/internal/ha"
	"lockstep/storage"
)

// entry is a remembered record, in 48 bytes.
type entry struct {
	print  fingerprint
	log    ha.LogOffset
	offset int64  // in the queue that holds it
	try    uint32 // as in Mark
	stored millis
	older  uint32 // how many entries earlier the next one of its bucket is; 0 without one
	queue  uint16 // that it is meant for
	kind   kind
	place  place
}

// millis is monotonic time. It wraps, so only differences have a meaning.
type millis uint32

// place says which topic holds a record. From placePending on, it counts the queues of storage.PendingTopic.
type place uint8

const (
	placeTopic place = iota
	placeDeadLetters
	placePending
)

const (
	pageEntries = 256
	minBuckets  = 64
	// maxChain bounds a search. Only one message that is stored over and over makes a chain so long.
	maxChain = 256
)

// table holds entries in the order of the log, and finds them by fingerprint. Entries leave
// at either end. It takes 52 to 56 bytes for each while it grows.
type table struct {
	pages       []*[pageEntries]entry
	first, next uint64   // numbers of entries
	buckets     []uint32 // the newest entry of each chain, as made by link; 0 without one
	hosts       []hostRun
}

// hostRun says who stored the records from a log offset on.
type hostRun struct {
	from ha.LogOffset
	host storage.Host
}

func (t *table) len() int { return int(t.next - t.first) }

func (t *table) at(n uint64) *entry {
	return &t.pages[n/pageEntries-t.first/pageEntries][n%pageEntries]
}

func (t *table) bucket(p *fingerprint) *uint32 {
	return &t.buckets[binary.LittleEndian.Uint32(p[:])&uint32(len(t.buckets)-1)]
}

func link(n uint64) uint32 { return uint32(n)<<1 | 1 }

func (t *table) follow(l uint32) uint64 { return t.first + uint64((l-link(t.first))>>1) }

func (t *table) chain(n uint64) {
	e := t.at(n)
	head := t.bucket(&e.print)
	e.older = 0
	if *head != 0 {
		e.older = uint32(n - t.follow(*head))
	}
	*head = link(n)
}

// before returns the entry that follows n in its chain.
func (t *table) before(n uint64) (uint64, bool) {
	older := uint64(t.at(n).older)
	return n - older, older != 0 && older <= n-t.first
}

func (t *table) rehash() {
	t.buckets = make([]uint32, max(minBuckets, 1<<bits.Len(uint(t.len()))))
	for n := t.first; n < t.next; n++ {
		t.chain(n)
	}
}

func (t *table) push(e entry, host storage.Host) {
	if t.next/pageEntries-t.first/pageEntries == uint64(len(t.pages)) {
		t.pages = append(t.pages, new([pageEntries]entry))
	}
	if n := len(t.hosts); n == 0 || t.hosts[n-1].host != host {
		t.hosts = append(t.hosts, hostRun{e.log, host})
	}
	*t.at(t.next) = e
	t.next++
	if t.len() > len(t.buckets) {
		t.rehash()
	} else {
		t.chain(t.next - 1)
	}
}

func (t *table) dropOldest() {
	e := t.at(t.first)
	if head := t.bucket(&e.print); *head == link(t.first) {
		*head = 0
	}
	if len(t.hosts) > 1 && t.hosts[1].from <= e.log {
		t.hosts = t.hosts[1:]
	}
	t.first++
	if t.first%pageEntries == 0 {
		t.pages[0], t.pages = nil, t.pages[1:]
	}
	if len(t.buckets) > minBuckets && t.len() < len(t.buckets)/8 {
		t.rehash()
	}
}

// cut drops the entries from a log offset on.
func (t *table) cut(at ha.LogOffset) {
	for ; t.len() > 0 && t.at(t.next-1).log >= at; t.next-- {
		head := t.bucket(&t.at(t.next - 1).print)
		*head = 0
		if n, ok := t.before(t.next - 1); ok {
			*head = link(n)
		}
	}
	t.hosts = slices.DeleteFunc(t.hosts, func(h hostRun) bool { return h.from >= at })
}

// appendEqual adds the entries with a fingerprint, newest first.
func (t *table) appendEqual(out []*entry, p *fingerprint) []*entry {
	if t.len() == 0 || *t.bucket(p) == 0 {
		return out
	}
	n, more := t.follow(*t.bucket(p)), true
	for steps := 0; more && steps < maxChain; steps++ {
		if e := t.at(n); e.print == *p {
			out = append(out, e)
		}
		n, more = t.before(n)
	}
	return out
}

func (t *table) hostAt(at ha.LogOffset) (host storage.Host) {
	for _, h := range t.hosts {
		if h.from <= at {
			host = h.host
		}
	}
	return host
}
