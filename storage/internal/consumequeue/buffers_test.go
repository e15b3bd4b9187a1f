package consumequeue

import "testing"

func TestABufferIsEmptyAndAtMostAnEighthTooLarge(t *testing.T) {
	for size := 0; size < 2*maxPooledBytes; size += 1 + size/50 {
		b := newBuffer(size)
		if len(b) != 0 || cap(b) < size || cap(b) > size+size/8 {
			t.Fatalf("a buffer for %d bytes has the length %d and the capacity %d", size, len(b), cap(b))
		}
		if pooled := minPooledBytes <= size && size <= maxPooledBytes; pooled && buffers[cap(b)] == nil {
			t.Fatalf("no pool takes the buffer for %d bytes", size)
		}
		Recycle(append(b, "used"...))
	}
}
