package metadata

import (
	"fmt"
	"sort"

	"lockstep/node/broker/internal/inflight"
	"lockstep/node/wire"
)

// Rows returns the replicated tables, one row a line in ascending order: topics,
// consumer groups, consumer offsets and queue ends. All of it is a function of the
// log up to its end (M1), so brokers with the same log return the same lines. Commits
// that wait for their record are not part of it. It is for judges, tools and tests in
// the same process.
func (md *Tables) Rows() []string {
	var out []string
	for _, t := range md.meta.Topics { // tidy:unordered sorted below
		out = append(out, fmt.Sprintf("topic %+v", t))
	}
	for _, g := range md.meta.Groups { // tidy:unordered sorted below
		out = append(out, "group "+string(wire.MarshalBody(g)))
	}
	for _, e := range md.meta.userEntries() {
		out = append(out, fmt.Sprintf("user %+v %+v", e.User.Info(), e.User.ACL("").Policies))
	}
	for k, row := range md.meta.Offsets { // tidy:unordered sorted below
		for queue, off := range row {
			if off != NoOffset {
				out = append(out, fmt.Sprintf("offset %s %s %d: %d", k.Group, k.Topic, queue, off))
			}
		}
	}
	for _, k := range md.meta.LockRows() {
		out = append(out, fmt.Sprintf("lock %s %s %d: %s", k.Group, k.Topic, k.Queue, k.Client))
	}
	for _, e := range append(md.meta.resetEntries(), md.meta.droppedEntries()...) {
		out = append(out, fmt.Sprintf("kind %d: %s %s %d: %d %v", e.Kind, e.Name, e.Topic, e.Queue, e.offset, e.numbers))
	}
	for _, e := range md.meta.pending.entries() {
		out = append(out, fmt.Sprintf("pending %s %d, kind %d: %v", e.Name, e.Queue, e.Kind, e.numbers))
	}
	for _, e := range append(updateEntries(md.meta.pop.inFlight.Select(func(inflight.Message) bool { return true })), md.meta.pop.modeEntries()...) {
		out = append(out, fmt.Sprintf("pop %+v %+v", e.update, e.mode))
	}
	for _, q := range md.log.Queues() {
		if q.Next() > 0 { // a queue that a truncation emptied equals one that never existed
			out = append(out, fmt.Sprintf("queue %s %d ends at %d", q.Topic(), q.ID(), q.Next()))
		}
	}
	sort.Strings(out)
	return out
}
