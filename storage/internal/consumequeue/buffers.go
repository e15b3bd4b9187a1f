package consumequeue

import (
	"math/bits"
	"sync"
)

// The records of a pull are copied into a pooled buffer. Clearing and collecting a fresh one for
// each pull takes a fifth of the CPU time of a broker that serves a backlog.
//
// Budgets count the length of an answer and not its capacity. So the pools have eight sizes for each
// power of two, and round up no more than Go's allocator does.
const (
	minPooledBytes = 4 << 10
	maxPooledBytes = 256 << 10
	// sizeBits are the leading bits of a pooled size. The others are zero.
	sizeBits = 4
)

// buffers has a pool of *[]byte for each capacity. The map never changes.
var buffers = func() map[int]*sync.Pool {
	pools := map[int]*sync.Pool{}
	for size := minPooledBytes; size <= maxPooledBytes; size = pooledSize(size + 1) {
		pools[size] = new(sync.Pool)
	}
	return pools
}()

// pooledSize rounds a positive size up to one with sizeBits leading bits.
func pooledSize(size int) int {
	step := 1 << max(bits.Len(uint(size))-sizeBits, 0)
	return (size + step - 1) / step * step
}

// newBuffer returns an empty buffer with room for size bytes.
func newBuffer(size int) []byte {
	if size < minPooledBytes || size > maxPooledBytes {
		return make([]byte, 0, max(size, 0))
	}
	size = pooledSize(size)
	if b, ok := buffers[size].Get().(*[]byte); ok {
		return (*b)[:0]
	}
	return make([]byte, 0, size)
}

// Recycle lets a later pull overwrite the bytes that Pull has returned. Nothing may refer to them any more.
func Recycle(b []byte) {
	if pool := buffers[cap(b)]; pool != nil {
		pool.Put(&b)
	}
}
