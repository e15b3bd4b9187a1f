package storage

import (
	"encoding/binary"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"lockstep/storage/internal/javapending"
	"lockstep/storage/internal/storefs"
	"lockstep/storage/vfs"
)

// files are the contents of files by their names.
type files map[string]string

// ordinaryJavaStore has the entries that RocketMQ 5.5.0 leaves with its defaults, apart from its tables.
func ordinaryJavaStore(t *testing.T, more files) string {
	all := files{"abort.bak": "", "rocksdbstore/CURRENT": "x", "rocksdbstore/000004.log": ""}
	for name := range strings.FieldsSeq(`lock checkpoint timerwheel timerlog/0 index/2026 commitlog/0 consumequeue/T/0/0 compaction/position-checkpoint
		config/consumerFilter.json config/consumerFilter.json.bak config/timercheck config/timermetrics config/timermetrics.bak config/delayOffset.json
		config/consumerOrderInfo.json config/transactionMetrics epochFileCheckpoint epochFileCheckpoint.lockstep brokerIdentity`) {
		all[name] = "x"
	}
	maps.Copy(all, more)
	root := t.TempDir()
	for name, text := range all {
		name = filepath.Join(root, name)
		if err := os.MkdirAll(filepath.Dir(name), 0o750); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return root
}

func TestAJavaStoreOpensOnlyWithKnownEntries(t *testing.T) {
	for _, c := range []struct {
		more files
		want string
	}{
		{files{NameOffsetTable: "{}", NameOffsetTable + ".bak": "{}", "config/topics.json.aside": "x", "config/broker.properties": "x"}, ""},
		{files{"mylog/0": "x", "empty/file": "", "consumequeue/CURRENT/0/0": "x", "config/acls/CURRENT": "x", "config/acls/000004.log": ""}, ""},
		{files{"config/topicQueueMapping.json": `{"topicQueueMappingInfoMap":{}}`}, ""},
		{files{"config/topicQueueMapping.json": `{"topicQueueMappingInfoMap":{"T":{"hostedQueues":{}}}}`}, "static topics"},
		{files{"config/topicQueueMapping.json": "", "config/topicQueueMapping.json.bak": `{"hostedQueues":{}}`}, "static topics"},
		{files{"config/rdb/CURRENT": "x", "config/rdb/000009.sst": "x"}, "config/rdb, topics, groups and offsets in RocksDB"},
		{files{NameOffsetTable: "{}", "config/consumerOffsets/CURRENT": "x", "config/consumerOffsets/000004.log": "x"}, "lockstep admin migrate"},
		{files{"config/users/000009.sst": "x"}, "users or rules"},
		{files{"consumequeue/CURRENT": "x"}, "consume queues in RocksDB"},
		{files{"batchconsumequeue/T/0/0": "x"}, "BatchCQ"},
		{files{"compaction/compactionLog/T/0/0": "x"}, "compacted topics"},
		{files{"config/tieredStoreMetadata.json": "x"}, "config/tieredStoreMetadata.json, which Lockstep does not know"},
		{files{"novelty/a/b": "x"}, "novelty, which Lockstep does not know"},
	} {
		err := CheckJavaLayout(vfs.OS(ordinaryJavaStore(t, c.more)), "mylog")
		if (err == nil) != (c.want == "") || (err != nil && !strings.Contains(err.Error(), c.want)) {
			t.Errorf("%v: got %v, want %q", c.more, err, c.want)
		}
	}
}

// An earlier release opened such stores, and they must go on opening until RocketMQ has run on them again.
func TestEntriesCountOnlyIfRocketMQRanLast(t *testing.T) {
	for ranLater, offset := range map[bool]time.Duration{true: time.Hour, false: -time.Hour} {
		clock := binary.BigEndian.AppendUint64(nil, uint64(time.Now().Add(offset).UnixMilli()))
		root := ordinaryJavaStore(t, files{storefs.NameBoot: "1", javapending.NameTimerCheck: string(clock), "config/rdb/000009.sst": "x"})
		if err := CheckJavaLayout(vfs.OS(root)); (err != nil) != ranLater {
			t.Errorf("RocketMQ ran after Lockstep: %t; got %v", ranLater, err)
		}
	}
}
