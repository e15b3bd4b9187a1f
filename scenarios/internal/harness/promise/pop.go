package promise

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"lockstep/checker"
	"lockstep/internal/ha"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness/setup"
)

// Every success of pop consumption rests on a record (C2). pophistory.go compares them with each other.
var _ = declare(
	Promise{"pop", []int32{wire.ReqPop}, readPop},
	Promise{"pop acknowledgement", []int32{wire.ReqAck}, withHeader(func(h *wire.AckRequest) *Claim { return readEnd(handlesOf(h), false) })},
	Promise{"pop batch acknowledgement", []int32{wire.ReqBatchAck}, readBatchAck},
	Promise{"dead letter", []int32{wire.ReqDeadLetter}, withHeader(func(h *wire.AckRequest) *Claim { return readEnd(handlesOf(h), true) })},
	Promise{"invisible time", []int32{wire.ReqChangeInvisible}, withHeader(readChange)},
	Promise{"owner's renewal", []int32{wire.ReqRenewOwner}, withHeader(readRenewal)},
	Promise{"owner's release", []int32{wire.ReqReleaseOwner}, withHeader(readRelease)},
	Promise{"doubt of answers", []int32{wire.ReqDoubtAnswers}, withHeader(readDoubt)},
	Promise{"hand-over", []int32{wire.ReqHandOver}, withHeader(readHandOver)},
	Promise{"request mode", []int32{wire.ReqSetMessageRequestMode}, func(f *wire.Frame) *Claim {
		m := FromJSON[wire.RequestMode](string(f.Body))
		return setsRow(ModeRow(m.ConsumerGroup, m.Topic), is(string(wire.MarshalBody(m))))
	}},
)

// popHandle names one delivery of a message.
type popHandle struct {
	popQueue
	offset int64
	token  wire.PopToken
}

func (h popHandle) String() string { return string(h.row("of", h.offset)) }

func handlesOf(h *wire.AckRequest) []popHandle {
	parsed, _ := wire.ParsePopHandle(h.ExtraInfo)
	return []popHandle{{popQueue{strings.Clone(h.ConsumerGroup), strings.Clone(h.Topic), h.QueueID}, h.Offset, parsed.Token}}
}

func millis(n int64) time.Duration { return time.Duration(n) * time.Millisecond }

// popped is a message in the answer to a pop.
type popped struct {
	popHandle
	log     ha.LogOffset
	attempt int32
}

func poppedIn(answer *wire.Frame, h *wire.PopRequest) (all []popped) {
	var head wire.PopResponse
	if answer.Header(&head) != nil {
		return nil
	}
	for rest := answer.Body; len(rest) > 0; {
		rec, err := checker.ParseRecord(rest)
		if err != nil {
			return nil
		}
		handle := popHandle{popQueue{h.ConsumerGroup, topicOf(&rec, h), rec.Queue}, rec.QueueOffset, head.Token}
		all = append(all, popped{handle, rec.Log, rec.ReconsumeTimes + 1})
		rest = rest[rec.Size:]
	}
	return all
}

// topicOf is the topic that a pop has taken a record from: its own or, if it asks for that, the group's retry topic.
func topicOf(rec *checker.Record, h *wire.PopRequest) string {
	retries := "%RETRY%" + h.ConsumerGroup
	if h.Retries && string(rec.Topic) == retries {
		return retries
	}
	return h.Topic
}

// puts finds the first record since the request's arrival that puts a message in flight with the handle's token.
func (v View) puts(h popHandle) (ha.LogOffset, bool) {
	row, accept := h.flightRow(h.offset), hasToken(h.token)
	for _, c := range v.since() {
		if c.Row == row && accept(c.Value) {
			return c.At, true
		}
	}
	return 0, false
}

// putTwice reports whether another record than this one gives a message the same token. Behind a slow disk,
// a pop and its repeat have both arrived before either record is written.
func (v View) putTwice(h popHandle, record ha.LogOffset) bool {
	row, accept := h.flightRow(h.offset), hasToken(h.token)
	return slices.ContainsFunc(v.Changes, func(c Change) bool { return c.At != record && c.Row == row && accept(c.Value) })
}

// since lists the changes since the request's arrival.
func (v View) since() []Change {
	i := len(v.Changes)
	for i > 0 && v.Changes[i-1].At >= v.From {
		i--
	}
	return v.Changes[i:]
}

func readPop(f *wire.Frame) *Claim {
	h, err := f.PopRequest()
	if err != nil {
		return nil
	}
	h.ConsumerGroup, h.Topic = strings.Clone(h.ConsumerGroup), strings.Clone(h.Topic)
	h.Owner, h.AttemptID, h.Client = strings.Clone(h.Owner), strings.Clone(h.AttemptID), strings.Clone(h.Client)
	var messages []popped
	var at []ha.LogOffset
	var view View
	return &Claim{About: "of " + h.ConsumerGroup,
		Arrived: func(w *Watch, group string, _ Arrival) { w.pops(group).popAsked(&h) },
		Witnesses: func(answer *wire.Frame, log View) ([]ha.LogOffset, bool) {
			messages, view = poppedIn(answer, &h), log
			for _, m := range messages {
				record, ok := log.puts(m.popHandle)
				if !ok {
					return nil, false
				}
				at = append(at, record)
			}
			return at, len(at) > 0
		},
		Kept: func(w *Watch, made Made) {
			for i, m := range messages {
				w.popsOf(made.Node).delivered(&h, m, messages, view, made.success(at[i], made.Keys[i]))
			}
		}}
}

func readBatchAck(f *wire.Frame) *Claim {
	var handles []popHandle
	for _, a := range FromJSON[wire.BatchAckRequest](string(f.Body)).Acks {
		offsets, _ := a.Offsets(1 << 16)
		for _, offset := range offsets {
			handles = append(handles, popHandle{popQueue{a.ConsumerGroup, a.Topic, a.QueueID}, offset, a.Token})
		}
	}
	if len(handles) == 0 {
		return nil
	}
	return readEnd(handles, false)
}

// readEnd claims that messages are no longer in flight, and that those which became dead letters have their copies.
func readEnd(handles []popHandle, deadLetter bool) *Claim {
	type end struct {
		popHandle
		at      ha.LogOffset // the record that ends the message
		witness int          // the index of that record among the witnesses
		how     []string     // the words of its endRow: the token, and for a dead letter "dead" and the copy's offset
		// copied is set if the next witness is the dead letter's copy.
		copied bool
	}
	var ends []end
	c := &Claim{About: handles[0].String(),
		Arrived: func(w *Watch, group string, _ Arrival) {
			for _, h := range handles {
				w.pops(group).endAsked(h, deadLetter)
			}
		},
		Witnesses: func(_ *wire.Frame, log View) (all []ha.LogOffset, ok bool) {
			for _, h := range handles {
				at, ok := log.Sets(h.flightRow(h.offset), is(""))
				if !ok {
					return nil, false
				}
				i := slices.IndexFunc(log.Changes, func(c Change) bool { return len(at) > 0 && c.At == at[0] && c.Row == h.endRow(h.offset) })
				if i < 0 {
					continue // it ended in a part of the log that has expired
				}
				e := end{h, at[0], len(all), strings.Fields(log.Changes[i].Value), false}
				all = append(all, e.at)
				if len(e.how) == 3 && e.at >= log.From {
					copied, ok := log.Holds(func(r *Record) bool {
						return r.Topic == "%DLQ%"+h.group && strconv.FormatInt(r.QueueOffset, 10) == e.how[2]
					})
					if !ok {
						return nil, false
					}
					all = append(all, copied...)
					e.copied = len(copied) > 0
				}
				ends = append(ends, e)
			}
			return all, true
		},
		Kept: func(w *Watch, made Made) {
			for _, e := range ends {
				success := made.success(e.at, made.Keys[e.witness])
				if e.copied {
					success.deadLetterKey = made.Keys[e.witness+1]
				}
				token, _ := strconv.ParseInt(e.how[0], 10, 32)
				w.popsOf(made.Node).ended(e.popHandle, wire.PopToken(token), len(e.how) == 3, success)
			}
		}}
	if len(handles) == 1 {
		c.Refused = handles[0].checkRefusal
	}
	return c
}

func readChange(r *wire.ChangeInvisibleRequest) *Claim {
	h := handlesOf(&wire.AckRequest{ConsumerGroup: r.ConsumerGroup, Topic: r.Topic, QueueID: r.QueueID, ExtraInfo: r.ExtraInfo, Offset: r.Offset})[0]
	asked, at := &invisibility{lasts: millis(r.InvisibleTime)}, ha.LogOffset(0)
	return &Claim{About: h.String(), Refused: h.checkRefusal,
		Arrived: func(w *Watch, group string, arrival Arrival) {
			asked.arrived = arrival.At
			w.pops(group).changeAsked(h, asked)
		},
		Witnesses: func(_ *wire.Frame, log View) (_ []ha.LogOffset, ok bool) {
			at, ok = log.puts(h)
			return []ha.LogOffset{at}, ok
		},
		Kept: func(w *Watch, made Made) {
			asked.popSuccess = made.success(at, made.Keys[0])
			w.popsOf(made.Node).changed(h, asked.popSuccess)
		}}
}

// checkRefusal demands that a master honours a handle, whichever master gave it out (C3).
func (h popHandle) checkRefusal(w *Watch, made Made, log View) {
	if made.Answer.Head.Code != wire.CodeNoMessage || h.token == 0 {
		return
	}
	_, invalid := log.Sets(h.flightRow(h.offset), func(value string) bool { return !hasToken(h.token)(value) })
	if !invalid && !w.popsOf(made.Node).expired(h.popQueue, h.offset) {
		w.fail("handle-refused", "%s refuses the handle %s, which its log holds: %s", made.Node, h, made.Answer.Head.Remark)
	}
	d := w.popsOf(made.Node).byHandle[h]
	fromSuccessor := d != nil && made.Epoch != 0 && d.epoch > made.Epoch
	if fromSuccessor && w.setup.All && !w.judge.Unclean(setup.GroupOf(made.Node)) {
		w.fail("handle-refused", "%s, master of epoch %d, refuses the handle %s of epoch %d", made.Node, made.Epoch, h, d.epoch)
	}
}

func readRenewal(h *wire.OwnerRequest) *Claim {
	group, owner := strings.Clone(h.ConsumerGroup), strings.Clone(h.Owner)
	return &Claim{Kept: func(w *Watch, made Made) {
		if made.Epoch >= made.Arrival.Newest {
			w.popsOf(made.Node).renewed(group, owner, made.Arrival.At)
		}
	}}
}

func readRelease(h *wire.OwnerRequest) *Claim {
	consumers, owner, lasts := strings.Clone(h.ConsumerGroup), strings.Clone(h.Owner), millis(h.InvisibleTime)
	return &Claim{Arrived: func(w *Watch, group string, at Arrival) {
		w.pops(group).releaseAsked(consumers, owner, &invisibility{arrived: at.At, lasts: lasts})
	}}
}

func readDoubt(h *wire.OwnerRequest) *Claim {
	client := [2]string{strings.Clone(h.ConsumerGroup), strings.Clone(h.Owner)}
	return &Claim{Arrived: func(w *Watch, group string, at Arrival) {
		p := w.pops(group)
		p.doubts[client] = append(p.doubts[client], at.At)
	}}
}

// readHandOver claims a record only for the messages that get the next owner. An earlier try may have written it.
func readHandOver(h *wire.HandOverRequest) *Claim {
	from, to := strings.Clone(h.From), strings.Clone(h.To)
	places, _ := wire.ParsePopPlaces(h.Places)
	var handles, moved []popHandle
	for _, at := range places {
		handles = append(handles, popHandle{popQueue{strings.Clone(h.ConsumerGroup), strings.Clone(h.Topic), at.QueueID}, at.Offset, h.Token})
	}
	return &Claim{About: "to " + to,
		Arrived: func(w *Watch, group string, _ Arrival) {
			handles = slices.DeleteFunc(handles, func(m popHandle) bool { return !w.pops(group).handOverAsked(m, from, to) })
		},
		Witnesses: func(_ *wire.Frame, log View) (all []ha.LogOffset, ok bool) {
			for _, m := range handles {
				if at, ok := log.Sets(m.flightRow(m.offset), m.ownedBy(to)); ok {
					all, moved = append(all, at...), append(moved, m)
				}
			}
			return all, true
		},
		Kept: func(w *Watch, made Made) {
			for i, m := range moved {
				w.popsOf(made.Node).handedOver(m, to, made.Keys[i])
			}
		}}
}
