package topicchange

import (
	"fmt"
	"maps"
	"slices"

	"lockstep/cmd/lockstep/internal/remoting"
	"lockstep/node/wire"
)

// positionBatch bounds the requests and answers in memory. A topic's readers may have a million positions.
const positionBatch = 4096

// position is a consumer group's place in one queue of the topic.
type position struct {
	reader string
	queue  int32
}

func (p position) query(topic string) wire.Frame {
	header := wire.QueryOffsetRequest{ConsumerGroup: p.reader, Topic: topic, QueueID: p.queue, KeepUnset: true}
	return wire.NewRequest(wire.ReqQueryConsumerOffset, 0, header, nil)
}

// startReaders commits a queue's first offset for each reader that has no position in it. Where clients
// could already use a queue and it holds messages, only the operator knows whether the reader wants those.
func (c *Change) startReaders(e *extension, queueCount int32) error {
	// A topic that was deleted here before does not start at 0.
	queues, err := e.queues(c.Topic)
	if err != nil {
		return err
	}
	var positions []position
	for _, reader := range slices.Sorted(maps.Keys(e.readers)) {
		for id := range queueCount {
			if e.commits[reader] {
				positions = append(positions, position{reader, id})
			}
		}
	}
	// The offsets of a closed, empty topic can only be left over. An operator may have closed a used one, though.
	if e.holds || unread(queues, wire.ConsumeStats{}) > 0 {
		if positions, err = e.unset(c.Topic, positions); err != nil {
			return err
		}
	}
	var undecided []string
	for batch := range slices.Chunk(positions, positionBatch) {
		var readers []string
		var requests []wire.Frame
		for _, p := range batch {
			q := queues[p.queue]
			if e.holds && q.MaxOffset > q.MinOffset {
				undecided = append(undecided, fmt.Sprintf("%s in queue %d", p.reader, p.queue))
				continue
			}
			commit := wire.UpdateOffsetRequest{ConsumerGroup: p.reader, Topic: c.Topic, QueueID: p.queue, CommitOffset: q.MinOffset}
			readers, requests = append(readers, p.reader), append(requests, wire.NewRequest(wire.ReqUpdateConsumerOffset, 0, commit, nil))
		}
		if _, err := e.write(e.Master.CommitAll, readers, requests); err != nil {
			return err
		}
	}
	if len(undecided) > 0 {
		c.Say(fmt.Sprintf("warning: %s already holds messages, which these consumer groups may skip because they have no offset there: %s. "+
			"To get them: lockstep admin offset reset GROUP %s --broker-group %s --queue ID --to first", e.Name, Summary(undecided), c.Topic, e.Name))
	}
	return nil
}

// unset returns the positions that are known to have no offset.
func (e *extension) unset(topic string, positions []position) (unset []position, err error) {
	if e.state.Java { // RocketMQ 4.9 answers a query with 0 if there is no offset
		all, err := remoting.Body[wire.ConsumerOffsets](e.Master.Call(wire.NewRequest(wire.ReqGetAllConsumerOffset, 0, nil, nil)))
		return slices.DeleteFunc(positions, func(p position) bool {
			offset, placed := all.OffsetTable[topic+"@"+p.reader][p.queue]
			return placed && offset >= 0
		}), err
	}
	for batch := range slices.Chunk(positions, positionBatch) {
		queries := make([]wire.Frame, len(batch))
		for i, p := range batch {
			queries[i] = p.query(topic)
		}
		answers, err := e.Master.CallAll(queries)
		if err != nil {
			return nil, err
		}
		for i, a := range answers {
			if remoting.HasCode(a.Err, wire.CodeQueryNotFound) {
				unset = append(unset, batch[i])
			} else if err := e.tolerate(a.Err, batch[i].reader); err != nil {
				return nil, err
			}
		}
	}
	return unset, nil
}
