package commitlog

import (
	"bytes"
	"testing"

	"pgregory.net/rapid"

	"lockstep/internal/ha"
)

// TestTail: bytes are found where they were placed, slices stay valid, and released
// chunks are gone.
func TestTail(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var tl tail
		var log []byte
		base, end := ha.LogOffset(0), ha.LogOffset(0)
		var kept [][2]any
		for range rapid.IntRange(1, 60).Draw(t, "steps") {
			if rapid.IntRange(0, 4).Draw(t, "op") == 0 {
				off := ha.LogOffset(rapid.Int64Range(int64(base), int64(end)).Draw(t, "release"))
				tl.release(off)
				base = tl.start(end)
				if base > off {
					t.Fatalf("released up to %d, asked for %d", base, off)
				}
				continue
			}
			n := rapid.IntRange(1, 40_000).Draw(t, "n")
			if rapid.Bool().Draw(t, "borrowed") { // record by record, and the frame's rest stays the frame's
				frame := bytes.Repeat([]byte{byte(n)}, n+100)
				tl.borrow(end, frame[:rapid.IntRange(1, n).Draw(t, "first record")])
				tl.borrow(end, frame[:n])
				log, end = append(log, frame[:n]...), end+ha.LogOffset(n)
				kept = append(kept, [2]any{frame, bytes.Clone(frame)})
				continue
			}
			dst := tl.extend(end, n)
			if len(dst) != n {
				t.Fatalf("room of %d, want %d", len(dst), n)
			}
			for i := range dst {
				dst[i] = byte(int(end) + i*7)
			}
			log = append(log, dst...)
			kept = append(kept, [2]any{dst, append([]byte(nil), dst...)})
			end += ha.LogOffset(n)
		}
		for off := base; off < end; {
			run := tl.run(off, 1<<20)
			if len(run) == 0 || !bytes.Equal(run, log[off:int(off)+len(run)]) {
				t.Fatalf("wrong bytes at %d", off)
			}
			off += ha.LogOffset(len(run))
		}
		for _, k := range kept {
			if !bytes.Equal(k[0].([]byte), k[1].([]byte)) {
				t.Fatal("a slice that was handed out changed")
			}
		}
		if tl.run(end, 1) != nil || base > 0 && tl.run(base-1, 1) != nil {
			t.Fatal("bytes outside the tail")
		}
	})
}
