package storage

import (
	"fmt"
	"slices"
	"strings"

	"lockstep/storage/vfs"
)

// nameMode marks the store of a DLedger broker. Classic and controller mode share the
// plain log and have no mark.
const nameMode = dirLockstep + "/mode"

// noConversion is the remedy for a log of another format.
const noConversion = "start with an empty storePathRootDir and let consumers drain the old group: logs are not converted in place"

// checkMode refuses a store of another replication mode or Raft member. It only reads.
func checkMode(fsys vfs.FS, o Options) error {
	names, err := listDir(fsys, ".")
	if err != nil {
		return err
	}
	for _, name := range names {
		if !strings.HasPrefix(name, "dledger-") {
			continue
		}
		if _, err := fsys.List(name + "/data"); err == nil {
			return fmt.Errorf("%w: %s is a log of Java's DLedger, whose format Lockstep does not read: %s", ErrForeignStore, name, noConversion)
		}
	}
	mark, marked, err := readSide(fsys, nameMode, "mode")
	if err != nil {
		return damaged(nameMode, err.Error(), "check dLegerSelfId and dLegerPeers, then remove the file")
	}
	voted, err := vfs.Exists(fsys, NameRaftVote)
	if err != nil {
		return fmt.Errorf("look for %s: %w", NameRaftVote, err)
	}
	switch dledger := marked || voted; {
	case dledger && o.RaftMember == "":
		return fmt.Errorf("%w: it was written in DLedger mode: set enableDLegerCommitLog=true, or %s", ErrForeignStore, noConversion)
	case marked && mark.get("member") != o.RaftMember:
		return fmt.Errorf("%w: it belongs to %s, and this broker is %s: correct dLegerSelfId, dLegerGroup and dLegerPeers, or storePathRootDir; addresses may change, members may not",
			ErrForeignStore, mark.get("member"), o.RaftMember)
	case dledger || o.RaftMember == "":
		return nil
	}
	segments, err := listDir(fsys, dirCommitLog)
	if slices.ContainsFunc(segments, func(name string) bool { _, ok := parseSegmentName(name); return ok }) {
		return fmt.Errorf("%w: it was written in classic or controller mode: remove enableDLegerCommitLog, or %s", ErrForeignStore, noConversion)
	}
	return err
}

// markMode marks a DLedger store before it gets its first segment.
func markMode(fsys vfs.FS, o Options) error {
	if o.RaftMember == "" {
		return nil
	}
	if marked, err := vfs.Exists(fsys, nameMode); marked || err != nil {
		return err
	}
	if err := vfs.WriteAtomic(fsys, nameMode, encodeSide("mode", field("mode", "dledger"), field("member", o.RaftMember))); err != nil {
		return fmt.Errorf("write %s: %w", nameMode, mapDisk(err))
	}
	return nil
}
