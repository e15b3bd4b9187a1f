package inspect

import (
	"bytes"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"lockstep/internal/ha"
	"lockstep/node/wire"
	"lockstep/storage"
)

// follower decides what concerns the messages of a query. That is whatever names one of them, and
// four things that name only its offset: the sync that makes it durable, a slave's acknowledgement,
// a consumer's, and a read that passes it over. A nil follower follows nothing.
type follower struct {
	words []string
	// unsynced and unacknowledged hold, by node, where the last such record that it has written ends.
	unsynced, unacknowledged map[string]ha.LogOffset
	positions                map[position]bool
	reads                    map[int]read // by the number of their frame
	// reached has the groups that an answer has taken to a followed message, or beyond it.
	reached map[reader]bool
}

// position is the place of a message in its queue, as a request spells it.
type position struct{ topic, queue, offset string }

func newFollower(words []string) *follower {
	if len(words) == 0 {
		return nil
	}
	return &follower{words, map[string]ha.LogOffset{}, map[string]ha.LogOffset{}, map[position]bool{}, map[int]read{}, map[reader]bool{}}
}

func (w *follower) inText(text string) bool {
	return w != nil && slices.ContainsFunc(w.words, func(word string) bool { return hasWord(text, word) })
}

// hasWord finds a word that is no part of a longer one, so that p1.1-5 does not match p1.1-50. Case does not matter.
func hasWord(text, word string) bool {
	text, word = strings.ToLower(text), strings.ToLower(word)
	continues := func(i int) bool {
		return i >= 0 && i < len(text) && strings.IndexByte("abcdefghijklmnopqrstuvwxyz0123456789-_", text[i]) >= 0
	}
	for at := 0; at < len(text); at++ {
		skip := strings.Index(text[at:], word)
		if skip < 0 {
			break
		}
		at += skip
		if !continues(at-1) && !continues(at+len(word)) {
			return true
		}
	}
	return false
}

// inRecords returns where the last followed record ends, or 0.
func (w *follower) inRecords(raw []byte) (end ha.LogOffset) {
	for _, r := range parseRecords(raw) {
		if w.inText(r.Key()) || w.inText(uniqueKey(&r)) {
			end = r.Log + ha.LogOffset(r.Size)
			w.positions[position{string(r.Topic), fmt.Sprint(r.Queue), fmt.Sprint(r.QueueOffset)}] = true
		}
	}
	return end
}

func (w *follower) inFrame(from string, f *wire.Frame, c content) bool {
	if w == nil {
		return false
	}
	if r := f.Replica; r != nil && r.Kind == wire.ReplicaAck && reaches(w.unacknowledged, from, r.Offset) {
		return true
	}
	topic, _ := f.Head.Ext.Get("topic")
	queue, _ := f.Head.Ext.Get("queueId")
	offset, _ := f.Head.Ext.Get("offset")
	return w.inText(c.text) || w.inRecords(c.records) > 0 || w.positions[position{topic, queue, offset}]
}

// read is a pull, or a consumer's query of its offset. A query counts as a read from the queue's start.
type read struct {
	group, topic string
	queue        int32
	from         int64
	query        bool
}

type reader struct {
	group string
	position
}

// noteRead keeps a request that tells a consumer where to go on.
func (w *follower) noteRead(number int, f *wire.Frame) {
	if w == nil || f.Link != wire.Remoting {
		return
	}
	var query wire.QueryOffsetRequest
	switch code := f.Head.Code; {
	case code == wire.ReqPull || code == wire.ReqLitePull:
		if h, err := f.PullRequest(); err == nil {
			w.reads[number] = read{strings.Clone(h.ConsumerGroup), strings.Clone(h.Topic), h.QueueID, h.QueueOffset, false}
		}
	case code == wire.ReqQueryConsumerOffset && f.Header(&query) == nil && !query.KeepUnset:
		w.reads[number] = read{strings.Clone(query.ConsumerGroup), strings.Clone(query.Topic), query.QueueID, 0, true}
	}
}

// passesOver reports whether the answer to a read takes its consumer beyond a followed message. A query counts
// only if it is the first answer to do so for its group.
func (w *follower) passesOver(request int, answer *wire.Frame) (passes bool) {
	if w == nil {
		return false
	}
	r, isRead := w.reads[request]
	delete(w.reads, request)
	if !isRead {
		return false
	}
	field := "nextBeginOffset"
	if r.query {
		field = "offset"
	}
	text, _ := answer.ExtFields().Get(field)
	next, _ := strconv.ParseInt(text, 10, 64) // a refusal has none
	for p := range w.positions {              // tidy:unordered each is judged alone
		offset, _ := strconv.ParseInt(p.offset, 10, 64)
		if p.topic == r.topic && p.queue == fmt.Sprint(r.queue) && r.from <= offset && offset < next {
			passes = passes || !r.query || !w.reached[reader{r.group, p}]
			w.reached[reader{r.group, p}] = true
		}
	}
	return passes
}

func (w *follower) onDisk(name string, op *storage.Op) bool {
	if w == nil {
		return false
	}
	if end := w.inRecords(bytes.Join(op.Data, nil)); end > 0 {
		w.unacknowledged[name] = end
		if !op.Sync {
			w.unsynced[name] = end
		}
		return true
	}
	syncs := op.Kind == storage.OpSync || op.Sync
	return syncs && reaches(w.unsynced, name, op.Off)
}

// reaches reports, once, that an offset covers what a node has waiting.
func reaches(waiting map[string]ha.LogOffset, name string, offset ha.LogOffset) bool {
	end, waits := waiting[name]
	if !waits || offset < end {
		return false
	}
	delete(waiting, name)
	return true
}
