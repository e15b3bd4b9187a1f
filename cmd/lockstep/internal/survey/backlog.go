package survey

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"lockstep/cmd/lockstep/internal/compare"
	"lockstep/cmd/lockstep/internal/remoting"
	"lockstep/internal/ha"
	"lockstep/internal/health"
	"lockstep/node/wire"
)

// BacklogObjections lists the named masters whose stop could make a consumer group skip messages.
// It asks a master for offsets only if a possible successor lacks some of its unexpired messages.
func (c *Cluster) BacklogObjections(client *remoting.Client, names []string) (list []string) {
	stops := c.named(names)
	for _, g := range c.Groups {
		successor := g.shortestSuccessor(stops)
		if successor == nil {
			continue
		}
		master := client.Peer(g.NameOf(g.Master), g.Master.Addr)
		if why := g.backlogObjection(master.Call, successor); why != "" {
			list = append(list, why)
		}
		master.Close()
	}
	return list
}

// shortestSuccessor returns the replica that could follow a stopping master and lacks most of its messages, or nil.
func (g *Group) shortestSuccessor(stops func(*Broker) bool) *Broker {
	if g.Master == nil || !stops(g.Master) || g.Mode() == health.ModeClassic {
		return nil
	}
	candidates := slices.DeleteFunc(slices.Clone(g.Brokers), func(b *Broker) bool { return stops(b) || !b.Up() || b.Learner })
	if slices.ContainsFunc(candidates, func(b *Broker) bool { return b.Gap == "" }) { // elections avoid a gap
		candidates = slices.DeleteFunc(candidates, func(b *Broker) bool { return b.Gap != "" })
	}
	short := slices.DeleteFunc(candidates, func(b *Broker) bool { return !g.lacks(b, g.Master) })
	if len(short) == 0 {
		return nil
	}
	return slices.MaxFunc(short, func(a, b *Broker) int { return cmp.Compare(a.Retention.First, b.Retention.First) })
}

func (g *Group) backlogObjection(master remoting.Caller, successor *Broker) string {
	unread, err := unreadBefore(master, successor.Retention.First)
	problem := "consumers could skip messages, because "
	switch {
	case remoting.Denied(err):
		problem += fmt.Sprintf("their offsets cannot be read without Get and List on the cluster, and Get on the topics (%v)", err)
	case err != nil:
		problem += fmt.Sprintf("their offsets cannot be read (%v)", err)
	case unread == nil:
		return ""
	default:
		problem = fmt.Sprintf("consumer group %s could skip unread messages of topic %s, from offset %d of queue %d",
			unread.group, unread.topic, unread.offset, unread.queue)
	}
	return fmt.Sprintf("%s: %s. Let the consumers catch up, rebuild %s, move the master to a replica that has the messages "+
		"with lockstep admin switch --to, or give --allow-shorter-log", problem, g.beginsLater(successor, g.Master), g.NameOf(successor))
}

// position is the next message of a consumer group in a queue.
type position struct {
	group, topic string
	queue        int32
	offset       int64
}

// reader is a consumer group with its committed offsets in one topic, by queue.
type reader struct {
	group   string
	offsets map[int32]int64
}

// unreadBefore returns an unread message that lies in front of a log offset, or nil. It asks only the master,
// because a replica knows nothing of a queue whose records all lie in front of its log.
func unreadBefore(master remoting.Caller, first ha.LogOffset) (*position, error) {
	readers, err := readersByTopic(master)
	if err != nil {
		return nil, err
	}
	for _, topic := range slices.Sorted(maps.Keys(readers)) {
		positions, err := oldestUnread(master, topic, readers[topic])
		if err != nil {
			return nil, err
		}
		for _, p := range positions {
			h := wire.ConsumeQueueRequest{Topic: topic, QueueID: p.queue, Index: p.offset, Count: 1}
			page, err := remoting.Body[wire.ConsumeQueuePage](master(wire.NewRequest(wire.ReqQueryConsumeQueue, 0, h, nil)))
			if err != nil {
				return nil, err
			}
			if len(page.Entries) > 0 && ha.LogOffset(page.Entries[0].LogOffset) < first {
				return &p, nil
			}
		}
	}
	return nil, nil
}

func readersByTopic(master remoting.Caller) (map[string][]reader, error) {
	all, err := remoting.Body[wire.ConsumerOffsets](master(request(wire.ReqGetAllConsumerOffset)))
	readers := map[string][]reader{}
	for _, key := range slices.Sorted(maps.Keys(all.OffsetTable)) {
		topic, group, _ := strings.Cut(key, "@")
		if !compare.SystemGroup(group) {
			readers[topic] = append(readers[topic], reader{group, all.OffsetTable[key]})
		}
	}
	return readers, err
}

// oldestUnread returns the position of the slowest reader in each queue that has unread messages.
// A reader without an offset in a queue, or with one that has expired, stands at the queue's first message.
func oldestUnread(master remoting.Caller, topic string, readers []reader) (list []position, err error) {
	stats, err := remoting.Body[wire.TopicStats](master(wire.NewRequest(wire.ReqGetTopicStats, 0, wire.TopicRequest{Topic: topic}, nil)))
	if remoting.HasCode(err, wire.CodeTopicNotExist) {
		return nil, nil
	}
	for q, bounds := range stats.OffsetTable {
		slowest := slices.MinFunc(readers, func(a, b reader) int { return cmp.Compare(a.offsets[q.QueueID], b.offsets[q.QueueID]) })
		next := max(slowest.offsets[q.QueueID], bounds.MinOffset)
		if next < bounds.MaxOffset {
			list = append(list, position{slowest.group, topic, q.QueueID, next})
		}
	}
	slices.SortFunc(list, func(a, b position) int { return cmp.Compare(a.queue, b.queue) })
	return list, err
}
