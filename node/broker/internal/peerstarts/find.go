package peerstarts

import (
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
	// Offsets has each queue's first message since the group may have started. It is nil if neither of the above holds.
	Offsets []int64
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
		since, open := max(answers.Since(asked), sv.deleted[k.Group]), topic.ReadQueueNums
		found.Offsets = make([]int64, open)
		for id := range topic.ReadQueueNums {
			sv.Seek(k.Topic, id, since, func(offset int64) {
				found.Offsets[id] = offset
				open--
				if open == 0 {
					done(found)
				}
			})
		}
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
