package identity

import (
	"fmt"
	"slices"
	"strings"

	"lockstep/storage/internal/record"
	"lockstep/storage/internal/sidefile"
	"lockstep/storage/internal/storefs"
	"lockstep/storage/internal/sysrecord"
	"lockstep/storage/vfs"
)

// nameMode marks the store of a DLedger broker. Classic and controller mode share the
// plain log and have no mark.
const nameMode = storefs.DirLockstep + "/mode"

// noConversion is the remedy for a log of another format.
const noConversion = "start with an empty storePathRootDir and let consumers drain the old group: logs are not converted in place"

// CheckMode refuses a store of another replication mode or Raft member. It only reads.
func CheckMode(fsys vfs.FS, o Owner) error {
	names, err := storefs.ListDir(fsys, ".")
	if err != nil {
		return err
	}
	for _, name := range names {
		if !strings.HasPrefix(name, "dledger-") {
			continue
		}
		if _, err := fsys.List(name + "/data"); err == nil {
			return fmt.Errorf("%w: %s is a log of Java's DLedger, whose format Lockstep does not read: %s", storefs.ErrForeignStore, name, noConversion)
		}
	}
	mark, marked, err := sidefile.Read(fsys, nameMode, "mode")
	legible := marked && err == nil // a damaged mark still tells the mode, and MarkMode replaces it
	voted, err := vfs.Exists(fsys, storefs.NameRaftVote)
	if err != nil {
		return fmt.Errorf("look for %s: %w", storefs.NameRaftVote, err)
	}
	switch dledger := marked || voted; {
	case dledger && o.RaftMember == "":
		return fmt.Errorf("%w: it was written in DLedger mode: set enableDLegerCommitLog=true, or %s", storefs.ErrForeignStore, noConversion)
	case legible && mark.Get("member") != o.RaftMember:
		return fmt.Errorf("%w: it belongs to %s, and this broker is %s: correct dLegerSelfId, dLegerGroup and dLegerPeers, or storePathRootDir, or move a copy away and start empty; addresses may change, members may not",
			storefs.ErrForeignStore, mark.Get("member"), o.RaftMember)
	case dledger || o.RaftMember == "":
		return nil
	}
	segments, err := storefs.ListDir(fsys, storefs.DirCommitLog)
	segments = slices.DeleteFunc(segments, func(name string) bool { _, ok := storefs.ParseSegmentName(name); return !ok })
	if err != nil || len(segments) == 0 {
		return err
	}
	return checkRaftLog(fsys, segments, o)
}

// A log that has lost its marks is searched for a Raft trailer in so many bytes of its first segments.
const searchedSegments, searchedBytes = 3, 16 << 20

// checkRaftLog refuses a log whose first segments have no Raft trailer, because a start would cut all of it.
// The exception has nothing to lose: its files hold only zeros, a consume queue shows its mode, and peers can fill it.
func checkRaftLog(fsys vfs.FS, segments []string, o Owner) error {
	readable := false
	for _, name := range segments[:min(len(segments), searchedSegments)] {
		records, trailer := findTrailer(fsys, name)
		if trailer {
			return nil
		}
		readable = readable || records > 0
	}
	queues, _ := storefs.ListDir(fsys, storefs.DirConsumeQueue) // what cannot be listed shows nothing
	switch {
	case readable || !slices.Contains(queues, sysrecord.RaftTopic):
		return fmt.Errorf("%w: it was written in classic or controller mode: remove enableDLegerCommitLog, or %s", storefs.ErrForeignStore, noConversion)
	case !o.RaftHasPeers, slices.ContainsFunc(segments, func(name string) bool { return !isZeroed(fsys, name) }):
		return fmt.Errorf("%w: %s is missing, and %s/ begins with no readable record: restore both from a backup, or move storePathRootDir away and start empty",
			storefs.ErrForeignStore, nameMode, storefs.DirCommitLog)
	}
	return nil
}

// isZeroed reports whether all of a segment can be read, and is zeros.
func isZeroed(fsys vfs.FS, segment string) bool {
	f, err := fsys.Open(storefs.DirCommitLog + "/" + segment)
	if err != nil {
		return false
	}
	defer func() { _ = f.Close() }() // nothing was written
	size, err := f.Size()
	b := make([]byte, min(size, searchedBytes))
	for at := int64(0); err == nil && at < size; at += int64(len(b)) {
		b = b[:min(int64(len(b)), size-at)]
		if err = storefs.ReadFullAt(f, b, at); !storefs.AllZero(b) {
			return false
		}
	}
	return err == nil
}

// findTrailer reads a segment up to its first Raft trailer or damage, and counts the records in front of that.
func findTrailer(fsys vfs.FS, segment string) (records int, trailer bool) {
	f, err := fsys.Open(storefs.DirCommitLog + "/" + segment)
	if err != nil {
		return 0, false
	}
	size, _ := f.Size()
	b := make([]byte, min(size, searchedBytes))
	n, _ := f.ReadAt(b, 0) // what can be read will do
	_ = f.Close()
	at, _ := storefs.ParseSegmentName(segment)
	for b = b[:n]; ; records++ {
		found := record.Next(b, storefs.LogOff(at), record.Check{MaxRecord: searchedBytes})
		if found.Kind != record.FoundRecord || string(found.Record.Topic) == sysrecord.RaftTopic {
			return records, found.Kind == record.FoundRecord
		}
		b, at = b[found.Size:], at+int64(found.Size)
	}
}

// MarkMode marks a DLedger store before it gets its first segment.
func MarkMode(fsys vfs.FS, o Owner) error {
	if o.RaftMember == "" {
		return nil
	}
	if _, marked, err := sidefile.Read(fsys, nameMode, "mode"); marked && err == nil {
		return nil
	}
	if err := vfs.WriteAtomic(fsys, nameMode, sidefile.Encode("mode", sidefile.Field("mode", "dledger"), sidefile.Field("member", o.RaftMember))); err != nil {
		return fmt.Errorf("write %s: %w", nameMode, storefs.MapDisk(err))
	}
	return nil
}
