package checker

import (
	"cmp"
	"slices"
	"time"

	"github.com/anishathalye/porcupine"
)

// MaxLinear is the longest stretch of overlapping operations that CheckLinear gives to
// porcupine. A longer one is reported as undecided. Queues may have any length.
const MaxLinear = 20_000

// CheckLinear is the cross-check of the queues by porcupine: each is an append log where
// an acknowledged send returns its offset and a read returns the value at an
// offset. "Nothing new" reads are always legal and are not part of the history. A stretch
// of overlapping operations that is not decided within limit is a finding.
func CheckLinear(h *History, limit time.Duration) (out []Finding) {
	logs := linearLogs(h)
	for _, queue := range sortedKeys(logs) {
		l := logs[queue]
		if l.phantom {
			continue
		}
		l.noShortcut = h.NoShortcut
		switch l.explained(limit) {
		case porcupine.Ok:
			h.Tally.add(len(l.ops), l.byPorcupine)
		case porcupine.Unknown:
			out = append(out, finding("queue", "undecided", 0, "%s: of its %d operations some are not decided in %v, or more than %d overlap", queue, len(l.ops), limit, MaxLinear))
		case porcupine.Illegal:
			out = append(out, finding("queue", "not-linearizable", 0, "%s: no order explains its %d operations", queue, len(l.ops)))
		}
	}
	return out
}

// linearLog is one queue as porcupine sees it.
type linearLog struct {
	final   []Entry
	first   int64                 // offset of the first entry
	ops     []porcupine.Operation // the append of each entry of final first
	phantom bool                  // it holds a message that nobody sent: the direct checker has told it

	noShortcut  bool // see History
	byPorcupine int  // operations that porcupine has accepted

	rejected   []porcupine.Operation // the stretch that porcupine did not accept
	rejectedAt int64                 // where the log ended before it
}

func (l *linearLog) add(op *Op, end int64) {
	l.ops = append(l.ops, porcupine.Operation{ClientId: op.Client, Input: op, Call: op.Invoke, Return: end})
}

// linearLogs is, for each queue, one append for each entry of the final queue, and the
// acknowledged appends and reads that contradict it. What may be lost may have been lost
// and have come back, so nothing says when its append ended.
func linearLogs(h *History) map[string]*linearLog {
	sends := make(map[string]*Op, len(h.Ops)/2)
	for i := range h.Ops {
		if op := &h.Ops[i]; op.Kind == Send {
			sends[op.Key] = op
		}
	}
	logs := make(map[string]*linearLog, len(h.Final))
	for queue, final := range h.Final {
		logs[queue] = appended(queue, final, sends)
	}
	for i := range h.Ops {
		op := &h.Ops[i]
		if h.allowed(op.Key) || op.Kind == Send && op.Status != Done || h.expiredWithItsQueue(op) {
			continue
		}
		l := logs[op.Queue]
		if l == nil {
			l = &linearLog{}
			logs[op.Queue] = l
		}
		if !l.confirms(op) {
			l.add(op, op.Return)
		}
	}
	return logs
}

// appended is one append for each entry of a final queue. It began with the send, and
// ended when somebody was told of it.
func appended(queue string, final []Entry, sends map[string]*Op) *linearLog {
	l := &linearLog{final: final, ops: make([]porcupine.Operation, 0, len(final))}
	if len(final) > 0 {
		l.first = final[0].Offset
	}
	for _, e := range final {
		op := sends[e.Key]
		if op == nil {
			l.phantom = true
			return l
		}
		if op.Queue != queue || op.Offset != e.Offset { // the copy of a try that ended unknown
			late := *op
			late.Queue, late.Offset = queue, e.Offset
			op = &late
		}
		l.add(op, Open)
	}
	return l
}

// confirms reports whether an answered send or a read says no more than that an entry was
// there when it ended, since a log only grows; the append of the entry ended by then.
func (l *linearLog) confirms(op *Op) bool {
	i := op.Offset - l.first
	if i < 0 || l.phantom {
		return true // expired, or nobody asks
	}
	if i >= int64(len(l.final)) || l.final[i].Key != op.Key || op.Return < l.ops[i].Call {
		return false
	}
	l.ops[i].Return = min(l.ops[i].Return, op.Return)
	return true
}

// boundOpenAppends ends each append that nobody saw when the next entry was seen: a log
// grows in order. Left open, one such append would overlap the whole rest of the queue.
func (l *linearLog) boundOpenAppends() {
	for i := len(l.final) - 2; i >= 0; i-- {
		if op := &l.ops[i]; op.Return == Open {
			op.Return = max(op.Call, l.ops[i+1].Return)
		}
	}
}

// explained asks porcupine about each stretch of the history in which operations overlap.
// What happened by itself must have been right at that moment.
func (l *linearLog) explained(limit time.Duration) porcupine.CheckResult {
	l.boundOpenAppends()
	slices.SortFunc(l.ops, func(a, b porcupine.Operation) int { return cmp.Compare(a.Call, b.Call) })
	there := l.first
	for rest := l.ops; len(rest) > 0; {
		n, end, before := 0, rest[0].Call, there
		for ; n < len(rest) && rest[n].Call <= end; n++ {
			end = max(end, rest[n].Return)
			there = l.after(there, rest[n].Input.(*Op))
		}
		if n > MaxLinear {
			return porcupine.Unknown
		}
		if n > 1 || l.noShortcut || !l.legal(before, rest[0].Input.(*Op)) {
			if r := porcupine.CheckOperationsTimeout(l.model(before), rest[:n], limit); r != porcupine.Ok {
				l.rejected, l.rejectedAt = rest[:n], before
				return r
			}
			l.byPorcupine += n
		}
		rest = rest[n:]
	}
	return porcupine.Ok
}

// model is the append log whose final content is known: the state is only where it
// ends, since the entry at an offset can be nothing but the final one.
func (l *linearLog) model(end int64) porcupine.Model {
	return porcupine.Model{
		Init: func() any { return end },
		Step: func(state, input, _ any) (bool, any) {
			end, op := state.(int64), input.(*Op)
			return l.legal(end, op), l.after(end, op)
		},
		Equal: func(a, b any) bool { return a == b },
	}
}

// legal reports whether an operation is possible while the log ends at end.
func (l *linearLog) legal(end int64, op *Op) bool {
	i := op.Offset - l.first
	return i < int64(len(l.final)) && l.final[i].Key == op.Key && (op.Kind == Send && op.Offset == end || op.Kind == Read && op.Offset < end)
}

// after is where the log ends after an operation.
func (l *linearLog) after(end int64, op *Op) int64 {
	if op.Kind == Send {
		return end + 1
	}
	return end
}
