package compression

import (
	"bytes"
	"compress/zlib"
	"io"
	"runtime"
	"testing"

	"github.com/klauspost/compress/zstd"
	"github.com/pierrec/lz4/v4"
)

func compress(t *testing.T, kind Kind, plain []byte) []byte {
	t.Helper()
	var packed bytes.Buffer
	var w io.WriteCloser = zlib.NewWriter(&packed)
	switch kind {
	case LZ4:
		w = lz4.NewWriter(&packed)
	case Zstd:
		w, _ = zstd.NewWriter(&packed, zstd.WithEncoderConcurrency(1)) // the option is valid
	}
	if _, err := w.Write(plain); err != nil || w.Close() != nil {
		t.Fatal(err)
	}
	return packed.Bytes()
}

func TestInflateKeepsItsLimitAndItsPrice(t *testing.T) {
	for _, size := range []int{1, 1000, 1 << 20} {
		plain := make([]byte, size)
		for _, kind := range []Kind{LZ4, Zstd, Zlib} {
			packed := compress(t, kind, plain)
			if got, err := Inflate(kind, packed, size); err != nil || !bytes.Equal(got, plain) {
				t.Errorf("kind %d, %d bytes: got %d: %v", kind, size, len(got), err)
			}
			if _, err := Inflate(kind, packed, size-1); err == nil {
				t.Errorf("kind %d: %d bytes pass a lower limit", kind, size)
			}
			if most := MostInflated(kind, len(packed), 1<<30); most < size {
				t.Errorf("kind %d: %d bytes are priced at %d", kind, size, most)
			}
		}
	}
}

func TestZstdWindowIsNotAllocated(t *testing.T) {
	frame := []byte{0x28, 0xb5, 0x2f, 0xfd, 0, 17 << 3, 1<<3 | 1, 0, 0, 'x'} // a window of 128 MiB, and one raw byte
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	got, err := Inflate(Zstd, frame, 8<<20)
	runtime.ReadMemStats(&after)
	if spent := after.TotalAlloc - before.TotalAlloc; err != nil || string(got) != "x" || spent > 1<<20 {
		t.Errorf("got %q for %d bytes: %v", got, spent, err)
	}
}

func TestCacheInflatesOnceAndStaysInItsLimit(t *testing.T) {
	c, limit := NewCache(3<<20), 1<<20
	packed := compress(t, Zlib, make([]byte, limit))
	first := c.Inflate(Zlib, packed, limit)
	if again := c.Inflate(Zlib, bytes.Clone(packed), limit); first.Err != nil || &again.Body[0] != &first.Body[0] {
		t.Fatalf("the body was inflated twice: %v", first.Err)
	}
	for i := range byte(5) {
		c.Inflate(Zlib, compress(t, Zlib, bytes.Repeat([]byte{i + 1}, limit)), limit)
	}
	if c.bytes > c.limit || len(c.entries) != c.order.Len() || len(c.entries) > 3 {
		t.Errorf("%d entries with %d bytes", len(c.entries), c.bytes)
	}
}
