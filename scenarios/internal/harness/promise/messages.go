package promise

import (
	"cmp"
	"encoding/base64"
	"encoding/binary"
	"slices"
	"strings"

	"lockstep/checker"
	"lockstep/internal/ha"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness/judge"
	"lockstep/scenarios/internal/harness/setup"
	"lockstep/storage"
)

// Requests that store or end messages. The judge gives sends with a key to the ledger itself.
var _ = declare(
	Promise{"send", []int32{wire.ReqSendMessage, wire.ReqSendMessageV2, wire.ReqSendBatch}, readSend},
	Promise{"recall", []int32{wire.ReqRecallMessage}, withHeader(readRecall)},
	Promise{"transaction decision", []int32{wire.ReqEndTransaction}, withHeader(readDecision)},
	Promise{"send-back", []int32{wire.ReqSendBack}, withHeader(readSendBack)},
)

// plainSend is the claim of every send of the plain load.
var plainSend = &Claim{Kept: func(w *Watch, made Made) { w.checkOrder(setup.Topic, made) }}

func readSend(f *wire.Frame) *Claim {
	h, err := f.SendRequest()
	if err != nil {
		return nil
	}
	if h.Topic == setup.Topic && !h.Batch {
		return plainSend
	}
	topic, key := strings.Clone(h.Topic), strings.Clone(judge.Property(h.Properties, "UNIQ_KEY"))
	sums := []uint64{checker.Sum(f.Body)}
	if h.Batch {
		sums = batchSums(f.Body)
	}
	return &Claim{About: cmp.Or(key, "to "+topic),
		Witnesses: func(answer *wire.Frame, log View) ([]ha.LogOffset, bool) { return storedAsSent(answer, log, sums) },
		Kept: func(w *Watch, made Made) {
			w.remember(key, made)
			w.checkOrder(topic, made)
		},
	}
}

// repeats notes a send or send-back. Brokers may answer it with the place of an earlier try that has the same id.
func (w *Watch) repeats(f *wire.Frame) (id string, repeat bool) {
	id, _ = f.Try()
	code := f.Head.Code
	isSend := code == wire.ReqSendMessage || code == wire.ReqSendMessageV2 || code == wire.ReqSendBatch
	if w.judge.HasWindow() && isSend {
		if h, err := f.SendRequest(); err == nil {
			id = cmp.Or(judge.Property(h.Properties, "UNIQ_KEY"), id)
		}
	}
	if id == "" || w.tries[id] {
		return strings.Clone(id), id != ""
	}
	id = strings.Clone(id)
	w.tries[id] = true
	return id, false
}

// batchSums are the checksums of the bodies in a batch. An entry starts with its size, magic, CRC, flag and body size.
func batchSums(batch []byte) (sums []uint64) {
	const head = 20
	for len(batch) >= head {
		size, body := int(binary.BigEndian.Uint32(batch)), int(binary.BigEndian.Uint32(batch[head-4:]))
		if size > len(batch) || head+body > size {
			break
		}
		sums, batch = append(sums, checker.Sum(batch[head:head+body])), batch[size:]
	}
	return sums
}

// storedAsSent finds the bodies at the places that the answer names, at consecutive queue offsets.
func storedAsSent(answer *wire.Frame, log View, sums []uint64) (at []ha.LogOffset, ok bool) {
	h, err := judge.AnswerOf(answer)
	ids := strings.Split(h.MsgID, ",")
	if err != nil || len(ids) != len(sums) {
		return nil, false
	}
	for i, id := range ids {
		h.MsgID = id
		off := judge.LogOf(&h)
		if log.Repeat && log.expired(off, sums[i]) {
			at = append(at, off)
			continue
		}
		rec, err := checker.ParseRecord(log.raw(off))
		if err != nil || checker.Sum(rec.Body) != sums[i] {
			return nil, false
		}
		// A pending message has no offset in its queue yet. Of a repeated batch, only the first offset is checked.
		offsetCounts := string(rec.Topic) != storage.PendingTopic && (i == 0 || !log.Repeat)
		if offsetCounts && rec.QueueOffset != h.QueueOffset+int64(i) {
			return nil, false
		}
		at = append(at, off)
	}
	return at, true
}

// readRecall claims that the timer is dropped, or that the log does not hold it. A handle is
// "v1 TOPIC GROUP DUE KEY …" in base64.
func readRecall(h *wire.RecallRequest) *Claim {
	raw, err := base64.RawURLEncoding.DecodeString(strings.TrimRight(h.RecallHandle, "="))
	words := strings.Fields(string(raw))
	if err != nil || len(words) < 5 {
		return nil
	}
	key := words[4]
	return &Claim{About: key, Kept: func(w *Watch, made Made) { w.remember(RecallOf(key), made) },
		Witnesses: func(_ *wire.Frame, log View) ([]ha.LogOffset, bool) {
			held := false
			for _, r := range log.Records {
				if r.Key != key || r.Topic != storage.PendingTopic {
					continue
				}
				row := releaseRow(r.Topic, r.Queue, r.QueueOffset)
				if at, ok := log.Sets(row, is(dropped)); ok {
					return at, true
				}
				_, moved := log.Sets(row, func(to string) bool { return strings.HasPrefix(to, storage.PendingTopic+" ") })
				held = held || !moved
			}
			return nil, !held
		}}
}

// RecallOf is the name under which Stands knows the recall of a message.
func RecallOf(key string) string { return "recall " + key }

// readDecision claims that a half message is dropped, or that its copy is in the log.
func readDecision(h *wire.EndTransactionRequest) *Claim {
	if h.CommitOrRollback == wire.TransactionUnknown {
		return nil
	}
	row := releaseRow(storage.PendingTopic, storage.HalfQueue, h.TranStateTableOffset)
	return &Claim{About: h.MsgID, Witnesses: func(_ *wire.Frame, log View) ([]ha.LogOffset, bool) {
		if h.CommitOrRollback == wire.TransactionRollback {
			return log.Sets(row, is(dropped))
		}
		return log.Holds(func(r *Record) bool {
			if r.At < log.From || r.Key != h.MsgID {
				return false
			}
			_, copied := log.Sets(row, is(place(r.Topic, r.Queue, r.QueueOffset)))
			return copied
		})
	}}
}

// readSendBack claims a new copy for the group's retry or dead-letter topic.
func readSendBack(h *wire.SendBackRequest) *Claim {
	return &Claim{About: h.Group, Kept: func(w *Watch, made Made) { w.remember(h.Group, made) },
		Witnesses: func(_ *wire.Frame, log View) ([]ha.LogOffset, bool) {
			return log.Holds(func(r *Record) bool {
				topic := cmp.Or(r.RealTopic, r.Topic)
				return (r.At >= log.From || log.Repeat) && (topic == "%RETRY%"+h.Group || topic == "%DLQ%"+h.Group)
			})
		}}
}

func (w *Watch) remember(name string, made Made) {
	w.records[name] = append(w.records[name], made.Keys...)
}

// Stands reports whether a promise was made under a name, and the ledger does not excuse the loss of its
// record. The name is a message's UNIQ_KEY, the group of a send-back, or RecallOf a message.
func (w *Watch) Stands(name string) bool {
	return slices.ContainsFunc(w.records[name], func(key string) bool { return !w.judge.Ledger.LossAllowed(key) })
}
