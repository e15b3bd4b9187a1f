package commitlog

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"lockstep/internal/ha"
	"lockstep/storage/internal/storefs"
	"lockstep/storage/vfs"
)

// RemovedError says that a segment's file has gone while the log was open.
type RemovedError struct {
	Base ha.LogOffset
	file string
}

// Error names the file and the remedy.
func (e *RemovedError) Error() string {
	return fmt.Sprintf("%v: %s has gone since the start. It is fetched from another replica if it is unexpired and fits on the disk; "+
		"otherwise restore this file, or restart the broker", storefs.ErrMissingSegment, e.file)
}

// Unwrap makes it match ErrMissingSegment.
func (e *RemovedError) Unwrap() error { return storefs.ErrMissingSegment }

// Recreate gives a segment whose file was removed a new one, which holds zeros. It leaves any other
// segment alone. No segment may be removed meanwhile.
func (l *Log) Recreate(base int64) error {
	seg, err := l.acquire(base)
	switch {
	case seg != nil:
		return l.release(seg)
	case err == nil:
		return l.absent(base)
	case !errors.Is(err, storefs.ErrMissingSegment):
		return err
	}
	f, err := l.create(base)
	if err != nil {
		return err
	}
	return f.Close()
}

// recreateFolder lets a log whose folder was removed go on serving its open files. It fails if lockstep/ has gone too.
// Nothing would then tell the next start that segments are missing, and it would take the new one for the whole log.
func (l *Log) recreateFolder() error {
	if _, err := l.fsys.Stat(storefs.DirLockstep); err != nil {
		return err
	}
	return vfs.MkdirAllSync(l.fsys, storefs.DirCommitLog)
}

// Unlinked reports that the segment at the durable offset, or a later one, has lost its file since the log was opened.
// New records may then not survive a restart, and the open files may be the group's last copy. So the broker takes
// no sends, and the log closes no removed file. Writes and syncs still succeed, because an exit would close them all.
//
// A roll moves the durable offset past a removed file, so a periodic listing alone can miss it. Each sync therefore
// reads the link counts of its files, and each roll looks for the name of the segment before. The name also shows a
// file that was moved, or has a second link.
func (l *Log) Unlinked() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.unlinked
}

// noteGone applies the rule of Unlinked to a segment without a file. A segment that the log removes itself has left
// the list before. The caller holds mu.
func (l *Log) noteGone(s *segment, durable int64) {
	if l.find(s.base) == s && s.base+l.size >= durable {
		l.unlinked = true
	}
}

func hasNoLinks(f vfs.File) bool {
	u, ok := f.(vfs.Unlinkable)
	return ok && u.Unlinked()
}

// lostLinks reports whether the open file was removed. The caller holds mu or a reference.
func (s *segment) lostLinks() bool { return s.counted && hasNoLinks(s.file) }

// checkLinks follows the sync of a segment, before the durable offset moves.
func (l *Log) checkLinks(s *segment) {
	if s.lostLinks() {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.noteGone(s, l.durable)
	}
}

// checkName looks for the file of the segment that the log has just left.
func (l *Log) checkName(base int64) {
	l.mu.Lock()
	s := l.find(base)
	l.mu.Unlock()
	if s == nil {
		return
	}
	_, err := l.fsys.Stat(l.SegmentFile(base))
	if errors.Is(err, fs.ErrNotExist) {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.noteGone(s, base)
	}
}

// CloseRemoved lists the segments whose files have gone. Unless the log is Unlinked, it closes those that end
// at or below an offset, because an open file keeps its room on the disk.
func (l *Log) CloseRemoved(below int64) (removed []ha.LogOffset) {
	l.mu.Lock()
	before := slices.Clone(l.segs) // one that is prepared meanwhile may not be listed
	durable, cuts := l.durable, l.cuts.Load()
	l.mu.Unlock()
	names, err := storefs.ListDir(l.fsys, storefs.DirCommitLog)
	present := map[int64]bool{}
	for _, name := range names {
		if base, ok := storefs.ParseSegmentName(name); ok {
			present[base] = true
		}
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if err != nil || l.cuts.Load() != cuts {
		return nil // the next look tries again
	}
	gone := slices.DeleteFunc(before, func(s *segment) bool { return l.find(s.base) != s || present[s.base] })
	for _, s := range gone {
		l.noteGone(s, durable)
		removed = append(removed, storefs.LogOff(s.base))
	}
	if l.unlinked {
		return removed
	}
	for _, s := range gone {
		idle := s.file != nil && s.refs == 0 && !s.dirty
		if idle && s.base+l.size <= below {
			_ = s.file.Close() // it has nothing left to write
			s.file = nil
		}
	}
	l.open = slices.DeleteFunc(l.open, func(s *segment) bool { return s.file == nil })
	return removed
}
