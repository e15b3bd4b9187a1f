package consume

import (
	"errors"
	"fmt"

	"lockstep/node"
	"lockstep/node/broker/internal/env"
	"lockstep/node/broker/internal/metadata"
	"lockstep/node/wire"
	"lockstep/storage"
)

// offsetReset is a request 222 that waits for searches by time.
type offsetReset struct {
	session node.SessionID
	frame   wire.Frame
	header  wire.ResetOffsetRequest
	table   map[wire.MessageQueue]int64
	left    int   // searches under way, and one while they are started
	failed  error // of a search
}

// resetQueue is the part of one queue.
type resetQueue struct {
	all *offsetReset
	id  int32
}

// ServeResetOffset answers code 222: it tells the consumers of a group (code 220)
// where to go on. The offsets are theirs, they commit them. For a group without
// consumers tools do that themselves when they are answered 206.
func (cs *Service) ServeResetOffset(now node.Now, s node.SessionID, f *wire.Frame) {
	r := &offsetReset{session: s, frame: *f, table: map[wire.MessageQueue]int64{}, left: 1}
	r.frame.Body = nil
	h := &r.header
	if !cs.env.Header(s, f, h) {
		return
	}
	topic, ok := cs.metadata.Topic(h.Topic)
	if !ok {
		cs.env.Reject(s, f, wire.CodeTopicNotExist, "topic["+h.Topic+"] not exist")
		return
	}
	if !cs.Online(h.Group) {
		cs.env.Reject(s, f, wire.CodeConsumerNotOnline, "no consumer of group "+h.Group+" is online: commit the offsets for it")
		return
	}
	for id := range topic.ReadQueueNums {
		if h.QueueID == nil || *h.QueueID < 0 || *h.QueueID == id {
			q := &resetQueue{r, id}
			q.find(cs)
		}
	}
	r.one(cs)
}

// find finds where the queue goes on, at once or by a search on disk.
func (q *resetQueue) find(cs *Service) {
	h, que := &q.all.header, cs.log.QueueOf(q.all.header.Topic, q.id)
	switch {
	case que == nil:
		q.found(cs, 0)
	case h.Offset != nil && *h.Offset >= 0:
		q.found(cs, *h.Offset)
	case h.Timestamp < 0:
		q.found(cs, cs.log.Visible(que))
	default:
		if off, ok := cs.seekHot(que, h.Timestamp); ok {
			q.found(cs, off)
			return
		}
		if cs.log.ReadsFull() {
			q.all.failed = errors.New(env.Overloaded)
			return
		}
		q.all.left++
		cs.log.Read(storage.Op{Kind: storage.OpSeek, WallMillis: h.Timestamp,
			Pull: storage.PullArgs{Topic: h.Topic, Queue: q.id, Offset: cs.metadata.MinOf(que), Limit: cs.log.Confirm()}},
			func(now node.Now, res storage.Result) { q.done(cs, now, res) })
	}
}

func (q *resetQueue) done(cs *Service, now node.Now, r storage.Result) {
	if r.Err != nil {
		q.all.failed = r.Err
	} else {
		q.found(cs, r.Offset)
	}
	q.all.one(cs)
}

// found notes where the queue goes on; only a forced reset skips messages.
func (q *resetQueue) found(cs *Service, off int64) {
	h := &q.all.header
	if que := cs.log.QueueOf(h.Topic, q.id); que != nil {
		off = max(cs.metadata.MinOf(que), min(off, cs.log.Visible(que)))
	}
	if held := cs.metadata.Committed(metadata.OffsetKey{Group: h.Group, Topic: h.Topic}, q.id); !h.Force && held != metadata.NoOffset {
		off = min(off, held)
	}
	q.all.table[wire.MessageQueue{BrokerName: cs.o.BrokerName, QueueID: q.id, Topic: h.Topic}] = off
}

// one counts one more part done; after the last the consumers and the tool hear
// of the offsets.
func (r *offsetReset) one(cs *Service) {
	if r.left--; r.left > 0 {
		return
	}
	if r.failed != nil {
		cs.env.Reject(r.session, &r.frame, wire.CodeSystemError, fmt.Sprintf("the offsets of group %s stay: %v", r.header.Group, r.failed))
		return
	}
	body := wire.MarshalBody(wire.ResetOffsets{OffsetTable: r.table})
	if g := cs.clients.consumers[r.header.Group]; g != nil {
		cs.notify(g, wire.ReqResetClientOffset, &r.header, body)
	}
	cs.env.Reply(r.session, &r.frame, wire.CodeSuccess, "", nil, body)
}
