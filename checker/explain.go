package checker

import (
	"fmt"
	"html"
	"slices"
	"strings"
	"time"

	"github.com/anishathalye/porcupine"
)

// Objection is porcupine's visualization of a history that is not linearizable.
type Objection struct {
	Subject string
	Page    string // a whole HTML document with inline scripts
}

// ExplainLinear draws the first stretch of operations that CheckLinear rejects.
func ExplainLinear(h *History, limit time.Duration) []Objection {
	logs := linearLogs(h)
	for _, queue := range sortedKeys(logs) {
		l := logs[queue]
		if l.phantom || l.explained(limit) != porcupine.Illegal {
			continue
		}
		model := l.model(l.rejectedAt)
		model.DescribeState = func(end any) string { return fmt.Sprint("next offset ", end) }
		model.DescribeOperation = func(input, _ any) string {
			op := input.(*Op)
			if op.Kind == Send {
				return fmt.Sprintf("send(%s) → %d", op.Key, op.Offset)
			}
			return fmt.Sprintf("read(%d) → %s", op.Offset, op.Key)
		}
		return visualize("queue "+queue, model, l.rejected, limit)
	}
	return nil
}

// ExplainRegister draws a history that CheckRegister rejects.
func ExplainRegister(group string, ops []RegisterOp, limit time.Duration) []Objection {
	var history []porcupine.Operation
	for _, op := range ops {
		if op.Status != Refused && op.Invoke <= op.Return {
			history = append(history, porcupine.Operation{ClientId: op.Client, Input: op, Output: op.Result, Call: op.Invoke, Return: op.Return})
		}
	}
	model := registerModel
	model.DescribeState = func(state any) string { return fmt.Sprintf("%+v", state) }
	model.DescribeOperation = func(input, _ any) string {
		op := input.(RegisterOp)
		verb := map[RegisterKind]string{RegisterRead: "read", RegisterAlter: "alter", RegisterElect: "elect"}[op.Kind]
		return fmt.Sprintf("%s → master %d, epoch %d.%d, %s", verb, op.Result.Master, op.Result.Epoch, op.Result.SetEpoch, op.Result.Set)
	}
	return visualize("the controllers' record of "+group, model, history, limit)
}

func visualize(subject string, model porcupine.Model, history []porcupine.Operation, limit time.Duration) []Objection {
	var clients []int // porcupine draws a row for every number from 0
	for i := range history {
		id := &history[i].ClientId
		if !slices.Contains(clients, *id) {
			clients = append(clients, *id)
		}
		*id = slices.Index(clients, *id)
	}
	result, info := porcupine.CheckOperationsVerbose(model, history, limit)
	if result != porcupine.Illegal {
		return nil
	}
	var page strings.Builder
	if err := porcupine.Visualize(model, info, &page); err != nil {
		return []Objection{{subject, html.EscapeString(err.Error())}}
	}
	return []Objection{{subject, page.String()}}
}

// Promise is a SEND_OK, or a delivery that came before any.
type Promise struct {
	Ack
	Delivery bool
}

// Promises lists what brokers promised about a message, newest first.
func (l *Ledger) Promises(key string) (out []Promise) {
	for m := l.newest[key]; m != nil; m = m.older {
		out = append(out, Promise{m.ack, m.kind == toConsumer})
	}
	return out
}
