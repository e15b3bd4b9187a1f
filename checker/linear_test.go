package checker

import (
	"strconv"
	"testing"
	"time"
)

func TestLongQueueIsChecked(t *testing.T) {
	const n = MaxLinear + 10
	for name, c := range map[string]struct {
		change func(ops []Op)
		want   string
	}{
		"in order":         {func([]Op) {}, ""},
		"an unseen append": {func(ops []Op) { ops[0] = unknown(2, "0", 0) }, ""},
		"reordered":        {func(ops []Op) { ops[n-1].Invoke, ops[n-1].Return = 10*n-24, 10*n-23 }, "not-linearizable"},
		"unseen and late":  {func(ops []Op) { ops[5] = unknown(2, "5", 100) }, "not-linearizable"},
		"one long overlap": {func(ops []Op) { ops[0].Return = 10 * n }, "undecided"},
	} {
		var ops []Op
		var keys []string
		for i := range int64(n) {
			keys = append(keys, strconv.FormatInt(i, 10))
			ops = append(ops, send(1, keys[i], i, 10*i, 10*i+5))
		}
		c.change(ops)
		got := ""
		for _, f := range CheckLinear(&History{Ops: ops, Final: final(keys...)}, time.Minute) {
			got += f.Name
		}
		if got != c.want {
			t.Errorf("%s: found %q, want %q", name, got, c.want)
		}
	}
}
