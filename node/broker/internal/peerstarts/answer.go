package peerstarts

import (
	"strings"

	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/broker/internal/commitlog"
	"lockstep/node/broker/internal/metadata"
	"lockstep/node/wire"
	"lockstep/storage"
)

const (
	// longAgo is the date of a start whose records have expired, or cannot be read.
	longAgo = 0
	// maxDatedQueues bounds the queues that date a group without a start, or a broadcaster. Fewer queues only give an earlier date.
	maxDatedQueues = 16
	// maxWaitingReads bounds the reads and holds that other masters can leave here.
	maxWaitingReads = 1 << 16
)

// header decodes a request, and refuses it unless this broker can answer for its group.
func (sv *Service) header(s node.SessionID, f *wire.Frame) (h wire.StartRequest, ok bool) {
	switch {
	case !sv.env.Header(s, f, &h):
	case !sv.log.IsMaster():
		sv.env.Reject(s, f, wire.CodeServiceNotAvailable, "service not available: only the master knows where a consumer group has started")
	case sv.reads.Len()+sv.holds.Len() >= maxWaitingReads:
		sv.env.Reject(s, f, wire.CodeSystemBusy, "too many questions about starts wait for the disk")
	default:
		return h, true
	}
	return h, false
}

// ServeStartedGroups answers wire.ReqGetStartedGroups.
func (sv *Service) ServeStartedGroups(_ node.Now, s node.SessionID, f *wire.Frame) {
	if h, ok := sv.header(s, f); ok {
		sv.env.ReplyBody(s, f, wire.GroupList{GroupList: sv.metadata.StartedGroups(h.Topic)})
	}
}

// ServeStart answers wire.ReqGetStart.
func (sv *Service) ServeStart(_ node.Now, s node.SessionID, f *wire.Frame) {
	h, ok := sv.header(s, f)
	if !ok {
		return
	}
	request := wire.Frame{Head: wire.Head{Opaque: f.Head.Opaque, Flag: f.Head.Flag, Sealed: f.Head.Sealed}}
	answer := func(date int64) {
		sv.env.ReplyOK(s, &request, &wire.StartResponse{Started: true, AgeMillis: sv.ageOf(date)})
	}
	k := metadata.OffsetKey{Group: h.ConsumerGroup, Topic: h.Topic}
	switch sub := sv.metadata.Subscription(k); {
	case h.ClientID != "":
		reply := func(member *wire.StartResponse) { sv.env.ReplyOK(s, &request, member) }
		sv.describeMember(k.Detached(), strings.Clone(h.ClientID), sv.env.Now.Mono.Add(memberHold), reply)
	case sub != nil && sub.StartMillis != 0:
		answer(sub.StartMillis)
	case sub != nil && sub.Started > 0:
		sv.dateOffset(sub.Started, answer)
	case !sv.metadata.HasStarted(k):
		sv.env.ReplyOK(s, f, &wire.StartResponse{})
	case sv.consumers.PulledAt(k) != 0:
		answer(sv.consumers.PulledAt(k))
	default:
		sv.dateProgress(k, answer)
	}
}

// dateOffset finds the store time of the first record at a log offset or after it.
func (sv *Service) dateOffset(at ha.LogOffset, done func(millis int64)) {
	if at == 1 { // A start in an empty log is stored so, because 0 means none.
		at = 0
	}
	take := func(bytes []byte) {
		segment := ha.LogOffset(sv.o.MappedFileSizeCommitLog)
		switch r, reason := storage.DecodeRecord(commitlog.FirstRecord(bytes)); {
		case reason == "":
			done(r.StoreMillis)
		case at%segment != 0: // It is the padding at a segment's end.
			sv.dateOffset(at-at%segment+segment, done)
		default:
			done(longAgo)
		}
	}
	switch {
	case at >= sv.log.End():
		done(sv.env.Now.Wall)
	case at < sv.log.Min():
		done(longAgo)
	case sv.log.HotRecord(at) != nil:
		take(sv.log.HotRecord(at))
	default:
		sv.read(storage.Op{Kind: storage.OpRead, Off: at, Max: 1}, func(res *storage.Result) {
			if res.Err != nil {
				done(longAgo)
				return
			}
			take(res.Bytes)
		})
	}
}

// dateProgress dates a group that has offsets but no start, as after a reset, a migration, or if it pops. It was certainly
// reading when the newest message before its offsets was stored.
func (sv *Service) dateProgress(k metadata.OffsetKey, done func(millis int64)) {
	topic, _ := sv.metadata.Topic(k.Topic) // A deleted one has no queues.
	var offsets []metadata.QueueOffset
	for id := range min(topic.ReadQueueNums, maxDatedQueues) {
		offsets = append(offsets, metadata.QueueOffset{Queue: id, Offset: sv.metadata.CommittedOrStart(k, id)})
	}
	sv.dateNewestBefore(k.Topic, offsets, done)
}

// dateNewestBefore finds the store time of the newest message that comes just before one of some offsets.
func (sv *Service) dateNewestBefore(topic string, offsets []metadata.QueueOffset, done func(millis int64)) {
	newest, open := unplaced, 1
	reads := 0
	take := func(at ha.LogOffset) {
		newest = max(newest, at)
		open--
		if open == 0 {
			sv.dateOffset(newest, done)
		}
	}
	for _, o := range offsets {
		que, last := sv.log.QueueOf(topic, o.Queue), o.Offset-1
		if que == nil || last < sv.metadata.MinOf(que) || last >= que.Next() {
			continue
		}
		if _, hot := que.Entry(last); !hot {
			reads++
			if reads > maxDatedQueues {
				continue
			}
		}
		open++
		sv.placeOf(que, last, take)
	}
	take(unplaced)
}
