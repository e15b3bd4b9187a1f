package admin

import (
	"strings"
	"testing"

	"lockstep/node/broker/internal/names"
)

func TestAttributes(t *testing.T) {
	old := map[string]string{"message.type": "NORMAL"}
	for _, c := range []struct {
		text   string
		create bool
		want   string // key=value joined, or "!" and a part of the complaint
	}{
		{"", false, "message.type=NORMAL"},
		{"+message.type=FIFO", false, "message.type=FIFO"},
		{"-message.type", false, ""},
		{"+reserve.time=1000,+message.type=NORMAL", true, "message.type=NORMAL,reserve.time=1000"},
		{"-message.type", true, "!neither"},
		{"message.type=FIFO", false, "!neither"},
		{"+nonsense=1", false, "!unknown"},
		{"+queue.type=BatchCQ", false, "!only one of SimpleCQ"},
		{"+cleanup.policy=COMPACTION", false, "!only one of DELETE"},
		{"+reserve.time=soon", false, "!no number"},
		{"+message.type", false, "!neither"},
	} {
		got, why := alterAttributes(old, c.text, c.create)
		if say, bad := strings.CutPrefix(c.want, "!"); bad {
			if !strings.Contains(why, say) {
				t.Errorf("%q: %q, want a complaint with %q", c.text, why, say)
			}
			continue
		}
		var pairs []string
		for _, k := range names.SortedKeys(got) {
			if !c.create || k != "message.type" || strings.Contains(c.text, k) {
				pairs = append(pairs, k+"="+got[k])
			}
		}
		if text := strings.Join(pairs, ","); why != "" || text != c.want {
			t.Errorf("%q: %q %s, want %q", c.text, text, why, c.want)
		}
	}
	if old["message.type"] != "NORMAL" || len(old) != 1 {
		t.Error("the old attributes were changed in place")
	}
}

func TestVersionName(t *testing.T) {
	for ordinal, want := range map[int32]string{399: "v4_9_3", 412: "v5_0_0_snapshot", 479: "v5_3_3", 63: "63"} {
		if got := versionName(ordinal); got != want {
			t.Errorf("%d is %s, want %s", ordinal, got, want)
		}
	}
}
