package consumequeue

import (
	"strconv"

	"lockstep/storage/internal/record"
)

// ScheduleTopic holds delayed messages; its queue entries carry the delivery
// time where others carry a tag hash.
const ScheduleTopic = "SCHEDULE_TOPIC_XXXX"

// delaySeconds are RocketMQ's default delay levels 1 to 18 (messageDelayLevel).
var delaySeconds = [...]int64{1, 5, 10, 30, 60, 120, 180, 240, 300, 360, 420, 480, 540, 600, 1200, 1800, 3600, 7200}

// EntryOf derives the consume queue entry of a stored record. ok is false for
// records that no queue shows: prepared and rolled back transaction messages,
// whose queue offset is not an index. It allocates the topic string only.
func EntryOf(r *record.Record) (e QueueEntry, ok bool) {
	if t := r.SysFlag & record.FlagTransactionMask; t == record.FlagPrepared || t == record.FlagRollback {
		return QueueEntry{}, false
	}
	return QueueEntry{
		Topic: string(r.Topic), Queue: r.QueueID, Offset: r.QueueOffset,
		Log: r.Physical, Size: int32(r.Size()), Tag: entryTag(r),
	}, true
}

// entryTag is the third field of a queue entry.
func entryTag(r *record.Record) int64 {
	if string(r.Topic) == ScheduleTopic {
		if v, ok := record.Property(r.Properties, record.PropDelay); ok {
			if level, err := strconv.Atoi(string(v)); err == nil && level > 0 {
				level = min(level, len(delaySeconds))
				return r.StoreMillis + delaySeconds[level-1]*1000
			}
		}
	}
	if string(r.Topic) == PendingTopic {
		return TicketOf(r)
	}
	if r.Skipped() {
		return record.SkippedTag
	}
	return record.TagHash(r.Tag())
}
