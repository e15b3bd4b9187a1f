package timeline

import (
	"encoding/binary"
	"fmt"
	"regexp"
	"slices"
	"time"

	"lockstep/checker"
	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/harness/judge"
	"lockstep/sim/testbed/diagram"
)

// message is the history of the message that a violation concerns.
type message struct {
	key         string
	sent, until time.Duration // faults and elections in between are part of the history
	promises    []checker.Promise
	copies      map[string]ha.AckClass // by node
	rows        []diagram.Row
}

var (
	messageKey  = regexp.MustCompile(`\bp\d+\.\d+-\d+\b`)
	results     = map[checker.Status]string{checker.Done: "SEND_OK", checker.Unknown: "unknown", checker.Refused: "refused"}
	copyChanges = map[ha.AckClass]string{ha.ClassUnknown: "no longer has it", ha.ClassReceived: "has it in the page cache, not synced", ha.ClassDurable: "has it on disk, synced"}
)

// involved is the message that the finding names, or else the first that was lost; nil if there is none.
func involved(run *harness.Run, f *checker.Finding) *message {
	m := &message{copies: map[string]ha.AckClass{}, until: time.Duration(run.World.Now())}
	if f != nil {
		m.key = messageKey.FindString(f.Text)
	}
	if diagram.Timed(f) {
		m.until = time.Duration(f.At)
	} else if i := slices.IndexFunc(run.Load.Ops, func(op checker.Op) bool { return run.Judge.Ledger.LossAllowed(op.Key) }); i >= 0 && m.key == "" {
		m.key = run.Load.Ops[i].Key
	}
	if m.key == "" {
		return nil
	}
	for _, op := range run.Load.Ops {
		switch {
		case op.Key != m.key:
		case op.Kind == checker.Read:
			m.note(op.Return, "consumer", fmt.Sprintf("reads it from %s at offset %d", op.Queue, op.Offset))
		default:
			m.sent = time.Duration(op.Invoke)
			m.note(op.Invoke, "producer", "sends it")
			m.note(int64(ended(op)), "producer", "result: "+results[op.Status])
		}
	}
	m.promises = run.Judge.Ledger.Promises(m.key)
	for _, p := range m.promises {
		verb := "answers SEND_OK"
		if p.Delivery {
			verb = "delivers it"
		}
		m.note(p.At, judge.HostOf(run.Truth, p.Group, p.Master), fmt.Sprintf("%s in epoch %d, log offset %d", verb, p.Epoch, p.Log))
	}
	m.addContext(run.Judge)
	return m
}

// ended is when the client stopped waiting, or when it began if it never stopped.
func ended(op checker.Op) time.Duration {
	if op.Return == checker.Open {
		return time.Duration(max(op.Invoke, op.Ended))
	}
	return time.Duration(op.Return)
}

func (m *message) note(at int64, node, text string) {
	m.rows = append(m.rows, diagram.Row{At: time.Duration(at), Node: node, Text: text})
}

func (m *message) addContext(j *harness.Judge) {
	during := func(at int64) bool { return int64(m.sent) <= at && at <= int64(m.until) }
	for _, s := range j.Struck {
		if during(s.At) || s.At < int64(m.sent) && s.At+s.Fault.For > int64(m.sent) {
			m.rows = append(m.rows, diagram.Row{At: time.Duration(s.At), Node: "", Text: diagram.FaultName(s.Fault), Bad: true})
		}
	}
	for _, e := range j.Events {
		if during(e.At) && slices.Contains([]event.Kind{event.Elected, event.AlterProposed, event.SetAltered, event.Serving, event.Truncated}, e.Kind) {
			m.note(e.At, e.Node, e.String())
		}
	}
}

// inspect notes a change of a broker's copy, as its simulated disk has it.
func (m *message) inspect(r *harness.Run, node string) {
	if m == nil || r.World.Now() < int64(m.sent) {
		return
	}
	class, id := ha.ClassUnknown, r.Truth.ID(node)
	for _, p := range m.promises {
		if p.Group == harness.GroupOf(node) && id > 0 && p.Log >= 0 {
			class = max(class, copyAt(r, id, p))
		}
	}
	if class != m.copies[node] {
		m.copies[node] = class
		m.rows = append(m.rows, diagram.Row{At: time.Duration(r.World.Now()), Node: node, Text: copyChanges[class], Bad: class == ha.ClassUnknown})
	}
}

func copyAt(r *harness.Run, id ha.BrokerID, p checker.Promise) ha.AckClass {
	head := r.Truth.Cached(p.Group, id, p.Log, 4)
	if head == nil || int64(binary.BigEndian.Uint32(head)) > r.Setup.SegmentBytes {
		return ha.ClassUnknown
	}
	raw := slices.Clone(r.Truth.Cached(p.Group, id, p.Log, int(binary.BigEndian.Uint32(head))))
	switch record, err := checker.ParseRecord(raw); {
	case err != nil || record.Key() != p.Key:
		return ha.ClassUnknown
	case r.Truth.DurableIs(p.Group, id, p.Log, raw):
		return ha.ClassDurable
	}
	return ha.ClassReceived
}
