package metadata

import (
	"cmp"
	"math"
	"math/bits"
	"slices"

	"lockstep/internal/ha"
	"lockstep/node/broker/internal/commitlog"
	"lockstep/storage"
)

// Seq is the queue offset of a pending message in the queue that holds it.
type Seq int64

// NoSeq is above every Seq.
const NoSeq Seq = math.MaxInt64

const (
	wordBits = 64
	// maxGap exceeds maxPendingMessages. A larger gap is only seen by a replica that began
	// in the middle of the log, and the next checkpoint replaces its state.
	maxGap = 1 << 26
)

// Backlog says which records of a queue are still pending. Below known, a sparse bitmap
// decides. From known on, all records of storage.PendingTopic are pending, so accepting a
// message needs no metadata record.
type Backlog struct {
	key   commitlog.QueueKey
	known Seq
	words []word // ascending
	ones  int64
	spans []span // ascending, as of the last checkpoint
}

type word struct {
	first Seq // a multiple of wordBits
	bits  uint64
}

// span says that the records from the previous span's end up to end lie at or above from.
type span struct {
	end  Seq
	from ha.LogOffset
}

func (b *Backlog) own() bool { return b.key.Topic == storage.PendingTopic }

func (b *Backlog) find(seq Seq) (int, bool) {
	return slices.BinarySearchFunc(b.words, seq-seq%wordBits, func(w word, first Seq) int { return cmp.Compare(w.first, first) })
}

// Next returns the first pending offset from seq on, or NoSeq. The caller bounds it by the
// queue's end.
func (b *Backlog) Next(seq Seq) Seq {
	i, _ := b.find(seq)
	for _, w := range b.words[i:] {
		skip := max(seq-w.first, 0)
		if rest := w.bits >> skip; rest != 0 {
			return w.first + skip + Seq(bits.TrailingZeros64(rest))
		}
	}
	if b.own() {
		return max(seq, b.known)
	}
	return NoSeq
}

// Has reports whether a record of the queue is pending.
func (b *Backlog) Has(seq Seq) bool {
	if seq >= b.known {
		return b.own()
	}
	i, ok := b.find(seq)
	return ok && b.words[i].bits>>(seq%wordBits)&1 != 0
}

// Count is the number of pending records in a queue that ends at end.
func (b *Backlog) Count(end Seq) int64 {
	if b.own() {
		return b.ones + int64(max(end-b.known, 0))
	}
	return b.ones
}

// Below bounds the pending records that keep retention from deleting the log below off.
func (b *Backlog) Below(off ha.LogOffset) (end Seq) {
	for _, s := range b.spans {
		if s.from >= off {
			break
		}
		end = s.end
	}
	return end
}

// add sets bits of the word that holds seq; the lowest bit of mask is seq's.
func (b *Backlog) add(seq Seq, mask uint64) {
	i, ok := b.find(seq)
	if !ok {
		b.words = slices.Insert(b.words, i, word{first: seq - seq%wordBits})
	}
	mask <<= seq % wordBits
	b.ones += int64(bits.OnesCount64(mask &^ b.words[i].bits))
	b.words[i].bits |= mask
}

func (b *Backlog) remove(seq Seq) {
	b.extend(seq + 1)
	if i, ok := b.find(seq); ok && b.Has(seq) {
		b.words[i].bits &^= 1 << (seq % wordBits)
		b.ones--
	}
}

// extend makes the bitmap cover the offsets below end.
func (b *Backlog) extend(end Seq) {
	for b.own() && b.known < end && end-b.known <= maxGap {
		n := min(end-b.known, wordBits-b.known%wordBits)
		b.add(b.known, math.MaxUint64>>(wordBits-n))
		b.known += n
	}
	b.known = max(b.known, end)
}

// seal prepares for a checkpoint. Records that no span covers yet lie at or above from.
func (b *Backlog) seal(from ha.LogOffset) {
	var kept []span
	var start Seq
	for _, s := range append(b.spans, span{b.known, from}) {
		switch n := len(kept); {
		case b.Next(start) >= s.end:
		case n > 0 && kept[n-1].from >= s.from:
			kept[n-1].end = s.end
		default:
			kept = append(kept, s)
		}
		start = s.end
	}
	b.spans = kept
}
