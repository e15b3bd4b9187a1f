package javapending

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"

	"lockstep/storage/internal/storefs"
	"lockstep/storage/internal/tables"
	"lockstep/storage/vfs"
)

// maxDepth bounds the search for data below one entry. Anything deeper counts as data.
const maxDepth = 8

// The ways out of a refusal.
const (
	moveTraffic   = "move the traffic with lockstep admin migrate"
	rocksDBTables = "topics, groups or offsets in RocksDB: " + moveTraffic
	rocksDBQueues = "consume queues in RocksDB: " + moveTraffic
	createUsers   = "users or rules in RocksDB: move the folder out of the store, and create them again under Lockstep; or " + moveTraffic
	unknownEntry  = "which Lockstep does not know: move it out of the store if RocketMQ needs nothing in it; or " + moveTraffic
)

// accepted are the entries with which a store opens, as patterns. The package comment says what becomes of them.
var accepted = slices.Concat(
	// Lockstep reads these.
	[]string{storefs.DirCommitLog, storefs.DirConsumeQueue, storefs.NameCheckpoint, storefs.NameAbort, storefs.NameLock},
	[]string{storefs.NameEpochFile + "*", storefs.NameIdentity + "*", storefs.DirLockstep},
	[]string{storefs.NameTopicTable, storefs.NameGroupTable, storefs.NameOffsetTable, NameDelayOffsets, NameTimerCheck},
	// RocketMQ derives these from its log, or learns them again from its clients.
	[]string{"index", "consumequeue_ext", "timerwheel*", "timerlog", "compaction/position-checkpoint"},
	[]string{"config/timermetrics", "config/transactionMetrics", "config/consumerFilter.json", "config/consumerOrderInfo.json"},
	// The guide asks the operator to repeat the consume modes.
	[]string{"config/messageRequestMode.json"},
	// Stranded finds the messages in these, and the check of a store's mode refuses DLedger's log.
	[]string{popStore, messageStore, "config/lmqConsumerOffset.json", "dledger-*"},
	// These are no broker's state.
	[]string{"controller", "logs"},
)

// operatorFiles are patterns for the names of files that are no state, in whichever folder they are.
var operatorFiles = []string{".*", "*.conf", "*.properties", "*.yml", "*.log", "*.pid"}

// refused are the known entries whose state Lockstep would not take over.
var refused = map[string]string{
	"config/rdb":                "topics, groups and offsets in RocksDB (configManagerVersion=v2): " + moveTraffic,
	"config/metadata":           rocksDBTables,
	"config/topics":             rocksDBTables,
	"config/subscriptionGroups": rocksDBTables,
	"config/consumerOffsets":    rocksDBTables,
	"config/users":              createUsers,
	"config/acls":               createUsers,
	nameStaticTopics:            "static topics: delete them under RocketMQ",
	"consumequeue_rocksdb":      rocksDBQueues + "; or, if consumequeue was written too, move the folder out of the store",
	"batchconsumequeue":         "queues of the type BatchCQ: let their consumers catch up, and delete those topics under RocketMQ",
	"compaction/compactionLog":  "compacted topics: delete them under RocketMQ",
	"compaction/compactionCq":   "compacted topics: delete them under RocketMQ",
}

const (
	nameStaticTopics = "config/topicQueueMapping.json"
	popStore         = "kvStore"
	messageStore     = "rocksdbstore" // timers and transactions; RocketMQ creates it even if it keeps none there
	rocksDBMark      = "CURRENT"      // every RocksDB folder has this file
)

// Unread describes the entries of a RocketMQ store that may hold state, and that Lockstep would not read.
// The caller names other entries that it uses itself.
func Unread(fsys vfs.FS, used []string) (list []string, err error) {
	if info, err := fsys.Stat(path.Join(storefs.DirConsumeQueue, rocksDBMark)); err == nil && !info.IsDir() {
		list = append(list, storefs.DirConsumeQueue+", "+rocksDBQueues)
	}
	opened := []string{storefs.DirConfig, "compaction"} // their entries are judged one by one
	for _, dir := range append([]string{"."}, opened...) {
		names, err := storefs.ListDir(fsys, dir)
		if err != nil {
			return nil, err
		}
		for _, name := range names {
			entry := path.Join(dir, name)
			if slices.Contains(opened, entry) || slices.Contains(used, entry) {
				continue
			}
			why, err := judge(fsys, entry)
			if err != nil {
				return nil, fmt.Errorf("%s: %w", entry, err)
			}
			if why != "" {
				list = append(list, entry+", "+why)
			}
		}
	}
	return list, nil
}

// judge returns why an entry is refused, or "".
func judge(fsys vfs.FS, entry string) (why string, err error) {
	original := entry
	for _, suffix := range []string{vfs.AsideSuffix, ".aside", tables.Backup} {
		original = strings.TrimSuffix(original, suffix)
	}
	var state bool
	switch {
	case matches(accepted, original), matches(operatorFiles, path.Base(original)):
	case original == nameStaticTopics:
		var text []byte
		text, err = tables.Read(fsys, original) // the backup counts only in place of a lost table
		entry, state = original, bytes.Contains(text, []byte(`"hostedQueues"`))
	default:
		state, err = holdsData(fsys, entry, maxDepth)
	}
	if !state || err != nil {
		return "", err
	}
	if why, known := refused[entry]; known {
		return why, nil
	}
	return unknownEntry, nil
}

func matches(patterns []string, name string) bool {
	return slices.ContainsFunc(patterns, func(pattern string) bool {
		ok, _ := path.Match(pattern, name) // the patterns are well formed
		return ok
	})
}

// holdsData reports whether an entry is, or contains, a file that is not empty. Of a RocksDB folder
// only the tables and the write-ahead logs count.
func holdsData(fsys vfs.FS, entry string, depth int) (bool, error) {
	info, err := fsys.Stat(entry)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return false, nil
	case err != nil:
		return false, err
	case !info.IsDir():
		return info.Size() > 0, nil
	case depth == 0:
		return true, nil
	}
	names, err := storefs.ListDir(fsys, entry)
	if slices.Contains(names, rocksDBMark) {
		names = slices.DeleteFunc(names, func(name string) bool { return !slices.Contains([]string{".sst", ".log", ".blob"}, path.Ext(name)) })
	}
	for _, name := range names {
		if found, err := holdsData(fsys, path.Join(entry, name), depth-1); found || err != nil {
			return found, err
		}
	}
	return false, err
}
