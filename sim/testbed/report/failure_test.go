package report

import "testing"

func TestSignatureIgnoresHostsAndLines(t *testing.T) {
	one := Report{Verdict: Fail, Reason: "world/invariant at 1.000s: a1: broker a3 is not in {a1 a2} (node/broker/x.go:79)"}
	other := Report{Verdict: Fail, Reason: "world/invariant at 2.000s: b2: broker b1#4 is not in {b1#1 b2 b3} (node/broker/x.go:80)"}
	if one.Signature() != other.Signature() {
		t.Errorf("one bug has the signatures %q and %q", one.Signature(), other.Signature())
	}
}
