package metadata

import (
	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/broker/internal/fifo"
	"lockstep/storage"
)

// Each replica locates a start by itself: it finds the queue offsets that the log offset stands for, and keeps them in memory.
// A recent start needs no disk. For an old one, the group's pulls and offset queries wait for a search of the queues' files.
// Statistics cannot wait, so a start is also located as soon as its group has an offset or a member.

// maxSearches leaves most of maxDiskReads to consumers. Each search reads one queue at a time.
const maxSearches = 4

// startSearches are the starts that are being located.
type startSearches struct {
	byKey map[OffsetKey]*startSearch
	// Those for which a request waits go first. A search can stand in both lists.
	awaited, others fifo.Queue[*startSearch]
	reading         int
}

type startSearch struct {
	key     OffsetKey
	begun   bool
	waiting []func(error)

	started    ha.LogOffset
	generation uint32
	offsets    []int64 // of the queues that are done
}

// lacksLocation reports a start that counts by its log offset, and has not been located. s may be nil.
func (s *Subscription) lacksLocation() bool { return s != nil && s.oldQueues > 0 && s.located == nil }

// needsLocation is false also for a start in front of the log, because every stored message follows it.
func (md *Tables) needsLocation(s *Subscription) bool {
	return s.lacksLocation() && s.Started >= md.log.Min()
}

// LocateStart reports whether StartOf knows a group's start. It tries all that needs no disk.
func (md *Tables) LocateStart(k OffsetKey) bool {
	s := md.Subscription(k)
	if !md.needsLocation(s) {
		return true
	}
	offsets := md.locateInMemory(k, s, make([]int64, 0, s.oldQueues))
	if len(offsets) == int(s.oldQueues) {
		md.keepLocation(k, s, offsets)
	}
	return s.located != nil
}

// keepLocation also tells the replicated row, because s may be a changed copy of it.
func (md *Tables) keepLocation(k OffsetKey, s *Subscription, offsets []int64) {
	s.located = offsets
	if logged := md.meta.subscriptions.rows[k]; logged != nil && logged.Started == s.Started {
		logged.located = offsets
	}
}

// locateInMemory appends the offsets of the next queues, up to one that needs the disk.
func (md *Tables) locateInMemory(k OffsetKey, s *Subscription, offsets []int64) []int64 {
	for id := int32(len(offsets)); id < s.oldQueues; id++ {
		end, known := md.log.QueueEndAt(k.Topic, id, s.Started)
		if !known && md.beginsAtLogOffset(k, s, id) {
			break
		}
		offsets = append(offsets, end)
	}
	return offsets
}

// SearchStart locates a start with the disk's help. done may be nil. It is called later, also if the start has changed meanwhile.
func (md *Tables) SearchStart(k OffsetKey, done func(error)) {
	if done == nil && !md.needsLocation(md.Subscription(k)) {
		return
	}
	all := &md.searches
	search := all.byKey[k]
	if search == nil {
		search = &startSearch{key: k.Detached()}
		if all.byKey == nil {
			all.byKey = map[OffsetKey]*startSearch{}
		}
		all.byKey[search.key] = search
		all.others.Push(search)
	}
	if done != nil {
		search.waiting = append(search.waiting, done)
		all.awaited.Push(search)
		md.beginSearches()
	}
}

// SettleStarts begins the searches for which no request waits. It comes after all that appends to the log.
func (md *Tables) SettleStarts() {
	for _, k := range md.meta.subscriptions.unlocated {
		md.SearchStart(k, nil)
	}
	md.meta.subscriptions.unlocated = nil
	md.beginSearches()
}

func (md *Tables) beginSearches() {
	for all := &md.searches; all.reading < maxSearches && all.awaited.Len()+all.others.Len() > 0; {
		from := &all.awaited
		if from.Len() == 0 {
			from = &all.others
		}
		search := from.Pop()
		from.Shrink()
		if search.begun {
			continue
		}
		search.begun = true
		search.generation = md.log.Generation()
		if s := md.Subscription(search.key); s != nil {
			search.started = s.Started
		}
		md.continueSearch(search)
	}
}

func (md *Tables) continueSearch(search *startSearch) {
	k := search.key
	s := md.Subscription(k)
	if !md.needsLocation(s) || s.Started != search.started || md.log.Generation() != search.generation || len(search.offsets) > int(s.oldQueues) {
		md.endSearch(search, nil)
		return
	}
	search.offsets = md.locateInMemory(k, s, search.offsets)
	if len(search.offsets) == int(s.oldQueues) {
		md.keepLocation(k, s, search.offsets)
		md.endSearch(search, nil)
		return
	}
	md.searches.reading++
	queue := storage.PullArgs{Topic: k.Topic, Queue: int32(len(search.offsets))}
	md.log.Read(storage.Op{Kind: storage.OpSeek, Off: s.Started, Pull: queue}, func(_ node.Now, res storage.Result) {
		md.searches.reading--
		if res.Err != nil && md.log.Generation() == search.generation {
			md.endSearch(search, res.Err)
		} else {
			search.offsets = append(search.offsets, res.Offset)
			md.continueSearch(search)
		}
		md.beginSearches()
	})
}

func (md *Tables) endSearch(search *startSearch, err error) {
	delete(md.searches.byKey, search.key)
	for _, done := range search.waiting {
		done(err)
	}
}
