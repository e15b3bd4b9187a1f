package commitlog

import (
	"slices"

	"lockstep/internal/ha"
	"lockstep/internal/invariant"
	"lockstep/node"
)

// Sizes of tail chunks, bytes. A quiet broker holds one small chunk; a busy one
// grows to large chunks, so that a chunk is allocated once per MiB.
const (
	minChunkBytes = 16 << 10
	maxChunkBytes = 1 << 20
)

// chunk is a run of log bytes. It is only ever appended to within its capacity,
// so slices of it that were handed out (to sends, to the disk) stay valid.
type chunk struct {
	base ha.LogOffset
	buf  []byte
}

func (c *chunk) end() ha.LogOffset { return c.base + ha.LogOffset(len(c.buf)) }

// tail is the newest part of the log in memory, in contiguous chunks. Chunks are
// never rewritten: after a truncation new ones begin (P10), and the collector
// frees the old ones when the last send has gone.
type tail struct {
	chunks []chunk
	held   int64 // bytes of capacity of all chunks
	size   int   // capacity of the next chunk

	deepest deepestRead
}

// start is the offset of the first byte held; end when nothing is.
func (t *tail) start(end ha.LogOffset) ha.LogOffset {
	if len(t.chunks) == 0 {
		return end
	}
	return t.chunks[0].base
}

// extend returns n contiguous bytes of room at log offset at, which must be the
// tail's end. The caller fills them before anybody else looks.
func (t *tail) extend(at ha.LogOffset, n int) []byte {
	if k := len(t.chunks); k > 0 {
		c := &t.chunks[k-1]
		if c.end() != at {
			invariant.That(false, "tail ends at %d, extended at %d", c.end(), at)
		}
		if cap(c.buf)-len(c.buf) >= n {
			c.buf = c.buf[:len(c.buf)+n]
			return c.buf[len(c.buf)-n:]
		}
	}
	t.size = min(max(t.size*2, minChunkBytes), maxChunkBytes)
	c := chunk{base: at, buf: make([]byte, n, max(n, t.size))}
	t.held += int64(cap(c.buf))
	t.chunks = append(t.chunks, c)
	return c.buf
}

// borrow puts bytes that never change at the tail's end, without a copy. They begin at log offset at.
// If the last chunk begins there too, it is an earlier part of the same bytes, and they replace it.
func (t *tail) borrow(at ha.LogOffset, bytes []byte) {
	if k := len(t.chunks); k > 0 && t.chunks[k-1].base == at {
		t.held -= int64(cap(t.chunks[k-1].buf))
		t.chunks = t.chunks[:k-1]
	}
	t.chunks = append(t.chunks, chunk{base: at, buf: slices.Clip(bytes)})
	t.held += int64(len(bytes))
	t.size = 0 // a large chunk between two borrowed ones would stay nearly empty
}

// run returns up to n bytes from off that lie in one chunk; nil when off is not
// held. The capacity is clipped, so nobody can append into the log.
func (t *tail) run(off ha.LogOffset, n int64) []byte {
	i := t.find(off)
	if i < 0 {
		return nil
	}
	c := &t.chunks[i]
	b := c.buf[off-c.base:]
	if int64(len(b)) > n {
		b = b[:n]
	}
	return b[:len(b):len(b)]
}

// find is the index of the chunk that holds the byte at off, or -1.
func (t *tail) find(off ha.LogOffset) int {
	lo, hi := 0, len(t.chunks)
	for lo < hi {
		mid := (lo + hi) / 2
		if t.chunks[mid].end() <= off {
			lo = mid + 1
		} else {
			hi = mid
		}
	}
	if lo == len(t.chunks) || t.chunks[lo].base > off {
		return -1
	}
	return lo
}

// release drops whole chunks that end at or below off.
func (t *tail) release(off ha.LogOffset) {
	n := 0
	for n < len(t.chunks) && t.chunks[n].end() <= off {
		t.held -= int64(cap(t.chunks[n].buf))
		t.chunks[n] = chunk{}
		n++
	}
	t.chunks = t.chunks[n:]
	if len(t.chunks) == 0 {
		t.chunks, t.size = nil, 0
	}
}

// forget drops everything; the next chunk begins anew.
func (t *tail) forget() { *t = tail{} }

// Hot returns record bytes still in memory, nil when they must be read from disk.
// The bytes are immutable and stay valid for ever.
func (cl *Log) Hot(off ha.LogOffset, size int32) []byte {
	r := cl.TailRun(off, int64(size))
	if len(r) < int(size) {
		return nil
	}
	return r
}

// settleTail bounds the tail: what is written, entered in the queue files and no
// longer within tailLimit goes; all of it goes when the log has been idle.
// Slaves that are behind it read from disk.
func (cl *Log) settleTail(idle bool) {
	keep := min(cl.marks.written, cl.queues.filed(cl.marks.end))
	if idle {
		cl.tail.release(keep)
		cl.queues.evict(cl.tail.start(cl.marks.end))
		return
	}
	evicted := false
	for cl.tail.held > cl.tailLimit() && len(cl.tail.chunks) > 1 && cl.tail.chunks[0].end() <= keep {
		cl.tail.release(cl.tail.chunks[0].end())
		evicted = true
	}
	if evicted {
		cl.queues.evict(cl.tail.start(cl.marks.end))
	}
}

// tailDeadline is when an idle tail can be released.
func (cl *Log) tailDeadline() node.Time {
	if len(cl.tail.chunks) == 0 {
		return node.Never
	}
	if end := cl.tail.chunks[0].end(); end > cl.marks.written || end > cl.queues.filed(cl.marks.end) {
		return node.Never
	}
	return cl.marks.quietSince.Add(cl.o.TailIdle)
}
