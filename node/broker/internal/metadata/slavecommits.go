package metadata

import (
	"strings"

	"lockstep/node"
	"lockstep/node/internal/unseen"
	"lockstep/node/wire"
)

// While a classic master is down, consumers commit their offsets at a slave. The slave
// cannot write the log. It holds them in memory and forwards them until they come back
// in the master's log.

// maxHeldOffsets bounds the queues for which a slave holds a commit.
const maxHeldOffsets = 1_250_000

// maxHeldVisits bounds those that it looks at for one batch.
const maxHeldVisits = 1 << 16

type heldKey struct {
	OffsetKey
	queue int32
}

type heldOffset struct {
	offset int64
	logged int64 // what the log said at the commit
}

// AcceptSlaveCommits lets consumers commit offsets while this broker is a slave.
func (md *Tables) AcceptSlaveCommits() { md.held, md.heldOrder = map[heldKey]heldOffset{}, nil }

// HasSlaveCommits reports whether commits wait for the master.
func (md *Tables) HasSlaveCommits() bool { return len(md.held) > 0 }

// holdCommit answers code 15 at a slave.
func (md *Tables) holdCommit(s node.SessionID, f *wire.Frame, h *wire.UpdateOffsetRequest) {
	k := heldKey{OffsetKey{strings.Clone(h.ConsumerGroup), strings.Clone(h.Topic)}, h.QueueID}
	if r := md.CheckCommit(k.OffsetKey, k.queue, h.CommitOffset); r != nil {
		md.env.Reject(s, f, r.Code, r.Remark)
		return
	}
	if md.ignoreOutdated(s, f, h) {
		return
	}
	_, known := md.held[k]
	if !known && len(md.held) >= maxHeldOffsets {
		md.env.Reject(s, f, wire.CodeSystemBusy, "this slave holds as many offsets as it can: start the master")
		return
	}
	if !known {
		md.heldOrder = append(md.heldOrder, k)
	}
	md.commitCount++
	md.held[k] = heldOffset{h.CommitOffset, md.meta.offset(k.OffsetKey, k.queue)}
	md.env.Reply(s, f, wire.CodeSuccess, wire.RemarkHeldBySlave, nil, nil)
}

// SlaveCommits encodes one batch of the commits that the log lacks. It drops those that
// the log has reached, and those whose offset was reset or deleted at the master.
func (md *Tables) SlaveCommits() (body []byte) {
	keys := md.heldOrder[:min(len(md.heldOrder), maxHeldVisits)]
	kept := keys[:0]
	for _, k := range keys {
		h, logged := md.held[k], md.meta.offset(k.OffsetKey, k.queue)
		refusal := md.CheckCommit(k.OffsetKey, k.queue, h.offset)
		if refusal != nil && refusal.Code == wire.CodeSystemBusy { // The table has filled since the commit.
			md.env.LeftOut(unseen.Commit, refusal.Code, refusal.Remark)
		}
		if logged >= h.offset || logged < h.logged || refusal != nil || md.outdated(k.OffsetKey, k.queue, h.offset) {
			delete(md.held, k)
			continue
		}
		kept = append(kept, k)
		if len(body) < maxMetaBody {
			body = appendEntry(body, Entry{Kind: PutOffset, Name: k.Group, Topic: k.Topic, Queue: k.queue, offset: h.offset})
		}
	}
	md.heldOrder = md.heldOrder[len(keys)-len(kept):]
	copy(md.heldOrder, kept)
	if len(md.heldOrder) == 0 {
		md.heldOrder = nil
	}
	return body
}

// MergeSlaveCommits takes a slave's batch at the master. Offsets only move forward, and a commit
// that waits for its record is newer than any that a slave has held.
func (md *Tables) MergeSlaveCommits(now node.Now, slave node.SessionID, body []byte) error {
	entries, err := decodeEntries(metaVersion, body)
	for _, e := range entries {
		if e.Kind == PutLock {
			md.mergeFirstRead(&e)
			continue
		}
		k := OffsetKey{e.Name, e.Topic}
		e.offset = md.consume.CertainOffset(slave, GroupQueue{e.Name, e.Topic, e.Queue}, e.offset)
		if e.Kind == PutOffset && md.commits.get(k, e.Queue) == NoOffset && md.CheckCommit(k, e.Queue, e.offset) == nil && e.offset > md.Committed(k, e.Queue) && !md.outdated(k, e.Queue, e.offset) {
			md.WishGroup(e.Name)
			md.commits.put(now, md, k, e.Queue, e.offset)
		}
	}
	return err
}
