package messaging

import (
	"cmp"
	"hash/crc32"
	"math"
	"slices"
	"strings"

	pb "github.com/apache/rocketmq-clients/golang/v5/protocol/v2"

	"lockstep/internal/prng"
	"lockstep/node/internal/chain"
	"lockstep/node/wire"
	"lockstep/storage"
)

// send stores the messages of a call in one queue, in their order.
func (s *Service) send(c *call, _ *pb.SendMessageRequest) {
	withTopic := s.withTopic
	if c.drafts[0].group != "" {
		withTopic = s.withCurrentTopic
	}
	withTopic(c, c.drafts[0].topic, func(t *topic) {
		if fault := s.checkDrafts(t, c.drafts); fault != nil {
			s.refuse(c, fault)
			return
		}
		s.produces(c.client, c.drafts[0].topic, t)
		s.place(c, t)
	})
}

func (s *Service) checkDrafts(t *topic, drafts []draft) *pb.Status {
	for i := range drafts {
		d := &drafts[i]
		if !slices.Contains(s.config.Checks.typesOf(t), d.kind) {
			return status(pb.Code_MESSAGE_PROPERTY_CONFLICT_WITH_TYPE, "the topic %s has message.type=%s and takes no %v message", d.topic, t.kind, d.kind)
		}
		if most := s.config.MaxDelay.Milliseconds(); most > 0 && d.deliverAt-s.now.Wall > most {
			return status(pb.Code_ILLEGAL_DELIVERY_TIME, "the delivery time is more than %v ahead (maxDelayTimeMills)", s.config.MaxDelay)
		}
	}
	open := t.shards
	if drafts[0].group != "" {
		open = t.slots
	}
	if !slices.ContainsFunc(open, func(sh shard) bool { return sh.writable > 0 }) {
		return status(pb.Code_FORBIDDEN, "the topic %s has no writable queue", drafts[0].topic)
	}
	return nil
}

func anyShard(shard) bool { return true }

// place chooses the queue. A retry of a message goes where its first try went, at any proxy, so
// that the broker can recognise it; only a group that cannot store it is passed over. A message
// group never changes its queue.
func (s *Service) place(c *call, t *topic) {
	d, total := &c.drafts[0], t.queues(anyShard)
	if d.group != "" {
		sh, queue := t.queueOf(d.group)
		if t.isAway(sh) {
			s.refuse(c, awayStatus(sh.Group))
			return
		}
		s.store(c, sh.Group, queue)
		return
	}
	hash, usable := int64(crc32.ChecksumIEEE([]byte(d.id))), t.queues(s.takesSends)
	sh, queue := t.nth(anyShard, hash%total)
	if !s.takesSends(sh) && usable > 0 {
		if h := s.healthOf(sh.Group); h.silent && h.probes == 0 {
			s.probe(c, sh.Group, d.topic, func() {})
		}
		sh, queue = t.nth(s.takesSends, hash/total%usable)
	}
	h, hasAlternative := s.healthOf(sh.Group), usable > int64(sh.writable) && s.takesSends(sh)
	if !hasAlternative || s.now.Mono < h.trustedUntil {
		s.store(c, sh.Group, queue)
		return
	}
	s.probe(c, sh.Group, d.topic, s.within(c, patience, func(late bool) {
		h.silent = h.silent || late && s.now.Mono >= h.trustedUntil
		s.place(c, t)
	}))
}

func (s *Service) store(c *call, group string, queue int32) {
	answer, open := &pb.SendMessageResponse{Entries: make([]*pb.SendResultEntry, len(c.drafts))}, len(c.drafts)
	h, via := s.healthOf(group), c.background() // the answers count for the group's health also if the call is cancelled
	id, chained := s.chainOf(c)
	for i := range c.drafts {
		d := &c.drafts[i]
		// A topic that is its own template is never created by a send.
		header := &wire.SendMessageRequest{ProducerGroup: d.topic, Topic: d.topic, DefaultTopic: d.topic, QueueID: queue, SysFlag: d.sysFlag,
			BornTimestamp: cmp.Or(d.bornAt, s.now.Wall), Properties: d.properties}
		request := wire.NewRequest(wire.ReqSendMessageV2, 0, header, d.body)
		if chained {
			request.SetRelayed(wire.Relayed{Try: id.Try(i)})
		}
		h.sendBegan(s.now.Mono)
		s.ask(via, group, request, func(f *wire.Frame) {
			h.sendEnded(s.now.Mono)
			answer.Entries[i] = s.sendResult(group, d, f)
			open--
			if open == 0 {
				answer.Status = overall(answer.Entries)
				s.count(answer.Status)
				s.reply(c, answer)
			}
		})
	}
}

// chainOf names a call with several messages of a message group, so that the broker stores none after a refused one.
func (s *Service) chainOf(c *call) (id chain.ID, chained bool) {
	if len(c.drafts) == 1 || c.drafts[0].group == "" {
		return 0, false
	}
	s.chains++
	return chain.ID(prng.Hash(s.chains, uint64(s.now.Mono), prng.HashString(c.drafts[0].id))), true
}

// queueOf returns a message group's queue. Unreadable queues count only if no others take writes: an ordered
// migration opens them just before it closes the old ones, and keys must move once, not at both steps.
func (t *topic) queueOf(messageGroup string) (sh shard, queue int32) {
	all, eligible := topic{shards: t.slots}, func(sh shard) bool { return sh.readable > 0 }
	if all.queues(eligible) == 0 {
		eligible = anyShard
	}
	return all.nth(eligible, consistentHash(storage.TagHash([]byte(messageGroup)), all.queues(eligible)))
}

// queues counts the writable queues of some groups.
func (t *topic) queues(in func(shard) bool) (n int64) {
	for _, sh := range t.shards {
		if in(sh) {
			n += int64(sh.writable)
		}
	}
	return n
}

// nth is one of the queues that queues counts.
func (t *topic) nth(in func(shard) bool, n int64) (sh shard, queue int32) {
	for _, sh = range t.shards {
		if !in(sh) {
			continue
		}
		if n < int64(sh.writable) {
			break
		}
		n -= int64(sh.writable)
	}
	return sh, int32(n)
}

// consistentHash is Lamping and Veach's jump hash in integers. It gives what RocketMQ's proxy
// gives, so a message group keeps its queue when the two run side by side.
func consistentHash(key, buckets int64) (bucket int64) {
	for state := uint64(key); ; {
		state = state*2862933555777941757 + 1
		draw := int64(state >> 33)
		next := (bucket + 1) << 31 / (draw + 1)
		if next >= buckets || draw == math.MaxInt32 { // Java's int overflows there
			return bucket
		}
		bucket = next
	}
}

func (s *Service) sendResult(group string, d *draft, f *wire.Frame) *pb.SendResultEntry {
	entry := &pb.SendResultEntry{Status: statusOf(f), MessageId: d.id}
	switch code := f.Head.Code; {
	case code == wire.CodeServiceNotAvailable, code == wire.CodeSystemBusy, strings.HasPrefix(f.Head.Remark, wire.RemarkNotEnoughReplicas):
		s.healthOf(group).avoidedUntil = s.now.Mono.Add(avoidTime)
	case code == wire.CodeTopicNotExist, code == wire.CodeInvalidParameter:
		delete(s.topics, d.topic) // the retry reads the route again
	}
	if f.Head.Code != wire.CodeSuccess {
		if d.group != "" && s.relay.Follow(group).Deserted {
			entry.Status = status(entry.Status.GetCode(), "%s; %s", entry.Status.GetMessage(), awayAdvice(group))
		}
		return entry
	}
	h, err := f.SendResponse()
	entry.TransactionId = d.id // as RocketMQ has it for other messages
	if err == nil && d.kind == pb.MessageType_TRANSACTION {
		var id wire.OffsetMessageID
		id, err = wire.ParseOffsetMessageID(h.MsgID)
		entry.TransactionId = transaction{group, h.QueueOffset, id.Offset}.String()
	}
	if entry.Offset, entry.RecallHandle = h.QueueOffset, text(h.RecallHandle); err != nil {
		entry.Status = unreadable(err)
	}
	return entry
}
