package keyindex

import (
	"bytes"
	"errors"
	"fmt"
	"iter"
	"slices"

	"lockstep/internal/ha"
	"lockstep/storage/internal/commitlog"
	"lockstep/storage/internal/consumequeue"
	"lockstep/storage/internal/record"
	"lockstep/storage/internal/storefs"
	"lockstep/storage/vfs"
)

// MaxLookupScan is how many log bytes outside the index one look-up searches directly.
const MaxLookupScan = 8 << 20

// PropRealTopic names the topic that a delayed or half message is meant for.
const PropRealTopic = "REAL_TOPIC"

// KeyQuery asks for the newest messages of a topic that have a key.
type KeyQuery struct {
	Topic, Key string
	// RealTopic, unless it is empty, selects the held messages that are meant for that topic.
	RealTopic string
	// Unique matches PropUniqueKey only. Otherwise each word of PropKeys matches too.
	Unique bool
	// BeginMillis and EndMillis bound the store time, inclusive.
	BeginMillis, EndMillis int64
	// MaxMsgs and MaxBytes bound the answer. The newest message always fits.
	MaxMsgs, MaxBytes int
}

// KeyResult says how far the messages of an OpLookup can be taken for all that exist.
type KeyResult struct {
	// Incomplete says why a part of the log was not searched; "" when all was.
	Incomplete string
	// Unconfirmed reports a match that was withheld because it ends above Op.Confirm.
	Unconfirmed bool
	// Damage is a record that could not be read, or nil.
	Damage *storefs.DamageError
}

// keySearch is one look-up. It goes from the end of the log to its start.
type keySearch struct {
	KeyResult
	index   *Index
	query   *KeyQuery
	hash    keyHash
	end     int64
	confirm ha.LogOffset
	scanned int64
	found   [][]byte // newest first
	bytes   int
	done    bool

	consulted *directory // the last one that was read
	holders   []uint32   // its runs that have the hash, ascending
}

// Lookup searches the log below end. It returns the matches that end at or below confirm,
// and where the index's first gap begins.
func (x *Index) Lookup(query *KeyQuery, end, confirm ha.LogOffset) (records []byte, res *KeyResult, indexed int64, err error) {
	if query == nil || query.Key == "" {
		return nil, nil, 0, fmt.Errorf("%w: a look-up needs a key", storefs.ErrInvalid)
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	if err := x.refresh(); err != nil {
		return nil, nil, 0, err
	}
	lo, written, _ := x.reader.Log.Bounds()
	s := keySearch{index: x, query: query, hash: hashKey([]byte(query.Topic), []byte(query.Key)), end: min(int64(end), written), confirm: confirm}
	active, _ := x.find(x.active.from)
	above := s.end
	for i, r := range slices.Backward(slices.Concat(x.ranges[:active], []indexedRange{{keyRun: x.active}}, x.ranges[active:])) {
		s.scan(r.to, above)
		above = r.from
		switch {
		case s.done:
		case r.skipped:
			s.retrySkipped(&r.keyRun)
		case r.newest < s.query.BeginMillis || r.oldest > s.query.EndMillis:
		case i == active:
			s.follow(r.from, x.chains.backward(x.entries, s.hash))
		case s.mayHave(&r.keyRun):
			s.searchRun(&r.keyRun)
		}
	}
	s.scan(lo, above)
	if err := x.reader.Overtaken(x.cuts, nil); err != nil {
		return nil, nil, 0, err
	}
	slices.Reverse(s.found)
	err = x.refresh()
	return bytes.Join(s.found, nil), &s.KeyResult, x.active.to, err
}

// mayHave is false if a directory says that a run lacks the key. It reads one bucket for all runs of that directory.
func (s *keySearch) mayHave(run *keyRun) bool {
	d := s.index.directoryAt(run.from)
	if d == nil {
		return true
	}
	i, listed := d.indexOf(run)
	if listed && d != s.consulted {
		entries, err := d.lookUp(s.index.fsys, s.hash)
		if err != nil {
			if isLost(err) {
				s.index.dropDirectory(d)
			}
			return true
		}
		s.consulted, s.holders = d, s.holders[:0]
		for _, e := range entries {
			if e.hash == s.hash {
				s.holders = append(s.holders, e.position)
			}
		}
		slices.Sort(s.holders)
	}
	_, has := slices.BinarySearch(s.holders, uint32(i))
	return has || !listed
}

// searchRun reads one bucket. A damaged run is dropped, so that it is built again.
func (s *keySearch) searchRun(run *keyRun) {
	entries, err := run.table().lookUp(s.index.fsys, s.hash)
	if err != nil {
		s.index.drop(run.from)
		s.scan(run.from, run.to)
		return
	}
	s.follow(run.from, slices.Backward(entries))
}

// retrySkipped hands a range back to the indexer if it has become readable.
func (s *keySearch) retrySkipped(run *keyRun) {
	if _, err := s.index.reader.Walk(run.from, run.to, vfs.PageSize, func(*record.Found, int64) bool { return false }); err != nil {
		s.note(err)
		return
	}
	s.index.drop(run.from)
	s.scan(run.from, run.to)
}

// follow reads the records whose entries have the key's hash.
func (s *keySearch) follow(base int64, newestFirst iter.Seq2[int, keyEntry]) {
	previous := int64(-1)
	for _, e := range newestFirst {
		if at := base + int64(e.position); e.hash == s.hash && at != previous {
			s.take(at)
			previous = at
		}
		if s.done {
			return
		}
	}
}

// scan searches a range that the index does not cover.
func (s *keySearch) scan(from, to int64) {
	to = min(to, s.end)
	if from >= to || s.done {
		return
	}
	s.scanned += to - from
	if s.scanned > MaxLookupScan {
		s.Incomplete = fmt.Sprintf("the key index is being built, %d MiB of the log are left", s.scanned>>20)
		return
	}
	var matches []int64
	_, err := s.index.reader.Walk(from, to, commitlog.WindowBytes, func(f *record.Found, at int64) bool {
		if f.Kind == record.FoundRecord && s.query.matches(&f.Record) {
			matches = append(matches, at)
		}
		return true
	})
	s.note(err)
	for _, at := range slices.Backward(matches) {
		s.take(at)
	}
}

// take adds the record at a log offset to the answer if it matches.
func (s *keySearch) take(at int64) {
	if s.done {
		return
	}
	_, err := s.index.reader.Walk(at, s.end, 0, func(f *record.Found, _ int64) bool {
		switch r := &f.Record; {
		case f.Kind != record.FoundRecord || !s.query.matches(r):
		case r.End() > s.confirm:
			s.Unconfirmed = true
		case len(s.found) > 0 && s.bytes+f.Size > min(s.query.MaxBytes, consumequeue.MaxPullBytes):
			s.done = true
		default:
			s.found, s.bytes = append(s.found, bytes.Clone(r.Raw)), s.bytes+f.Size
			s.done = len(s.found) >= s.query.MaxMsgs
		}
		return false
	})
	s.note(err)
}

func (s *keySearch) note(err error) {
	if err != nil {
		s.Damage, _ = errors.AsType[*storefs.DamageError](err)
		s.Incomplete = "a part of the log cannot be read: " + err.Error()
	}
}

func (q *KeyQuery) matches(r *record.Record) bool {
	if string(r.Topic) != q.Topic || r.StoreMillis < q.BeginMillis || r.StoreMillis > q.EndMillis {
		return false
	}
	if q.RealTopic != "" {
		if topic, _ := record.Property(r.Properties, PropRealTopic); string(topic) != q.RealTopic {
			return false
		}
	}
	key, others := messageKeys(r)
	for string(key) != q.Key {
		if q.Unique || len(others) == 0 {
			return false
		}
		key, others, _ = bytes.Cut(others, keySeparator)
	}
	return true
}
