package commitlog

import (
	"slices"
	"sync"

	"lockstep/storage/internal/record"
)

// DamageMap tells whether offsets lie in damaged parts of a log that does not change meanwhile.
// It reads each segment once, however many ask.
type DamageMap struct {
	mu       sync.Mutex
	segments map[int64][]span // by their first offset
}

// Covers reports whether an offset lies in damage, or in padding behind it, which may be another segment's.
func (m *DamageMap) Covers(r *Reader, off int64) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	base := off - off%r.Log.size
	holes, read := m.segments[base]
	if !read {
		holes = r.holesOfSegment(base)
		if m.segments == nil {
			m.segments = map[int64][]span{}
		}
		m.segments[base] = holes
	}
	return slices.ContainsFunc(holes, span{off, off + 1}.overlaps)
}

func (r *Reader) holesOfSegment(base int64) (holes []span) {
	visit := func(f *record.Found, at int64) bool {
		if f.Kind == record.FoundBlank && len(holes) > 0 {
			holes = append(holes, span{at, at + int64(f.Size)})
		}
		return true
	}
	note := func(from, to int64, _ error) { holes = append(holes, span{from, to}) }
	_ = r.WalkAround(base, min(base+r.Log.size, r.Log.EndOffset()), visit, note) // such a failure says nothing about the data
	return holes
}
