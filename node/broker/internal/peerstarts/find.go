package peerstarts

import (
	"cmp"

	"lockstep/internal/ha"
	"lockstep/node/broker/internal/commitlog"
	"lockstep/node/broker/internal/metadata"
	"lockstep/node/broker/internal/traffic"
	"lockstep/node/internal/groupstart"
	"lockstep/node/wire"
	"lockstep/storage"
)

// Found is what the other broker groups have said about a group's start.
type Found struct {
	Elsewhere bool // one of them has a start
	Silent    bool // one of them may have
	// Start has each queue's first message since the group may have started. It is nil if neither of the above holds.
	Start *metadata.Start
}

// Find calls done once, in a later call of this part or of the log. The broker's role may have changed by then.
func (sv *Service) Find(k metadata.OffsetKey, done func(Found)) {
	asked := sv.env.Now.Wall
	var answers groupstart.Answers
	take := func(h *wire.StartResponse) {
		if h.Started {
			answers.Add(max(asked-h.AgeMillis, 1))
		}
	}
	sv.askForStart(wire.StartRequest{Topic: k.Topic, ConsumerGroup: k.Group}, take, func(silent bool) {
		answers.Silent = silent
		found := Found{Elsewhere: answers.Earliest != 0, Silent: answers.Silent}
		topic, _ := sv.metadata.Topic(k.Topic) // A deleted one has no queues.
		if !found.Elsewhere && !found.Silent || topic.ReadQueueNums == 0 {
			done(found)
			return
		}
		deleted := sv.deleted[k.Group]
		found.Start = &metadata.Start{Millis: max(cmp.Or(answers.Earliest, asked), deleted), Offsets: make([]int64, topic.ReadQueueNums)}
		sv.seekAll(k.Topic, max(answers.Since(asked), deleted), found.Start, func() { done(found) })
	})
}

// seekAll fills in each queue's first message since a time, and the log offset of the earliest. A queue that begins
// at its first message has no say in that offset, so that a failed read repeats only its own queue.
func (sv *Service) seekAll(topic string, millis int64, start *metadata.Start, done func()) {
	start.Log = sv.log.End()
	open := len(start.Offsets)
	end := func() {
		open--
		if open == 0 {
			done()
		}
	}
	for id := range int32(len(start.Offsets)) {
		sv.Seek(topic, id, millis, func(offset int64) {
			que := sv.log.QueueOf(topic, id)
			if que == nil || offset <= sv.metadata.MinOf(que) {
				end()
				return
			}
			sv.placeOf(que, offset, func(at ha.LogOffset) {
				if at != unplaced {
					start.Offsets[id] = offset
					start.Log = min(start.Log, at)
				}
				end()
			})
		})
	}
}

// unplaced is the log offset of a message whose entry cannot be read.
const unplaced ha.LogOffset = -1

// placeOf finds a message's log offset. That of a message which is still to come is the log's end.
func (sv *Service) placeOf(que *commitlog.Queue, offset int64, done func(ha.LogOffset)) {
	if offset >= que.Next() {
		done(sv.log.End())
		return
	}
	if e, hot := que.Entry(offset); hot {
		done(e.Log)
		return
	}
	args := storage.PullArgs{Topic: que.Topic(), Queue: que.ID(), Offset: offset, MaxMsgs: 1}
	sv.read(storage.Op{Kind: storage.OpEntries, Pull: args}, func(res *storage.Result) {
		if res.Err != nil || len(res.Entries) == 0 {
			done(unplaced)
			return
		}
		done(res.Entries[0].Log)
	})
}

// askForStart calls take for each answer, and then done. The caller counts each age back from the time of this call.
// The time that an answer takes thus makes a start earlier, and never later.
func (sv *Service) askForStart(header wire.StartRequest, take func(*wire.StartResponse), done func(silent bool)) {
	sv.ask(&poll{code: wire.ReqGetStart, header: header, done: done, take: func(f *wire.Frame) bool {
		var h wire.StartResponse
		understood := f.Header(&h) == nil && h.AgeMillis >= 0 && h.ResumedAgeMillis >= 0
		if understood {
			take(&h)
		}
		return understood
	}})
}

// Seek finds a queue's first message since a time. A queue that cannot be read gets offset 0.
func (sv *Service) Seek(topic string, id int32, millis int64, done func(offset int64)) {
	que := sv.log.QueueOf(topic, id)
	if que == nil {
		done(0)
		return
	}
	if offset, hot := sv.consumers.SeekHot(que, millis); hot {
		done(offset)
		return
	}
	args := storage.PullArgs{Topic: que.Topic(), Queue: id, Offset: sv.metadata.MinOf(que), Limit: sv.log.Confirm()}
	sv.read(storage.Op{Kind: storage.OpSeek, WallMillis: millis, Pull: args}, func(res *storage.Result) {
		if res.Err != nil {
			done(0)
			return
		}
		done(res.Offset)
	})
}

// maxDeleted bounds the deletions that are remembered.
const maxDeleted = 4096

// Deleted keeps a deleted group from starting before its deletion. An operator deletes it in one broker group after the
// other. If it is running, each of them would otherwise copy the old start from the next.
func (sv *Service) Deleted(d traffic.Deletion) {
	if !sv.log.IsMaster() { // A slave may hear of it much later.
		return
	}
	if len(sv.deleted)+len(d.Groups) > maxDeleted {
		clear(sv.deleted)
	}
	for group := range d.Groups { // tidy:unordered each is noted alone
		sv.deleted[group] = sv.env.Now.Wall
	}
}
