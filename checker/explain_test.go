package checker

import (
	"strings"
	"testing"
	"time"
)

func TestExplainDrawsOnlyIllegalHistories(t *testing.T) {
	h := &History{Final: map[string][]Entry{"q": {{Key: "a"}}}, Ops: []Op{{Kind: Send, Status: Done, Key: "a", Queue: "q", Invoke: 1, Return: 2}}}
	ops := []RegisterOp{{Client: -1, Kind: RegisterElect, Status: Done, Invoke: 1, Return: 2, Result: RegisterState{Master: 1, Epoch: 1, SetEpoch: 1}}}
	explain := func() []Objection {
		return append(ExplainLinear(h, time.Minute), ExplainRegister("g", ops, time.Minute)...)
	}
	if got := explain(); len(got) != 0 {
		t.Fatalf("objects to %s", got[0].Subject)
	}
	h.Ops = append(h.Ops, Op{Kind: Read, Status: Done, Key: "b", Queue: "q", Invoke: 3, Return: 4})
	ops = append(ops, RegisterOp{Kind: RegisterRead, Status: Done, Invoke: 3, Return: 4})
	if got := explain(); len(got) != 2 || !strings.Contains(got[0].Page, "read(0) → b") || !strings.Contains(got[1].Page, "read → master 0") {
		t.Fatalf("%d objections, want the wrong read and the stale read", len(got))
	}
}
