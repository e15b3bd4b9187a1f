package commitlog

import (
	"errors"

	"lockstep/storage/vfs"
)

const (
	// prefillBytes is how far zeros are written ahead of the log. One sync pays for them all. On a throttled volume,
	// more would look like a slow disk, and the send window would then miss the onset of an overload.
	prefillBytes = 128 << 10
	// maxPrefilledWrite is the size above which writing each block twice costs a busy log more than it saves.
	maxPrefilledWrite = 32 << 10
)

// Prefill runs between an append at from and its sync. A sync of blocks that are allocated but
// were never written also has to write the file's extent map. Writing zeros ahead of the log
// pays that once for many syncs, and changes no byte that a reader sees.
func (l *Log) Prefill(from int64) error {
	_, end, _ := l.Bounds()
	covered := end <= l.prefilled && l.prefilled <= end+prefillBytes // a cut can leave the mark far ahead
	if covered || end-from > maxPrefilledWrite {
		return nil
	}
	seg, err := l.acquire(end - 1)
	if seg == nil {
		return err
	}
	l.prefilled = min(end+prefillBytes, seg.base+l.size)
	if f, ok := seg.file.(vfs.Prefiller); ok {
		err = f.Prefill(end-seg.base, l.prefilled-seg.base)
	}
	if err != nil && !errors.Is(err, vfs.ErrNoSpace) {
		return errors.Join(l.Fail(err), l.release(seg))
	}
	return l.release(seg)
}
