package admincmd

import (
	"fmt"
	"strings"
	"testing"

	"lockstep/storage"
)

func TestVerifyGivesOneRemedy(t *testing.T) {
	type counts = map[storage.Part]int
	for _, c := range []struct {
		damaged    counts
		records    int64
		file       string
		ofRocketMQ bool
		want       string
	}{
		{want: "<nil>"},
		{damaged: counts{storage.PartIndex: 1}, want: "store rebuild"},
		{damaged: counts{storage.PartLog: 1, storage.PartQueue: 1}, records: 1, want: "damaged: start the broker, which copies"},
		{damaged: counts{storage.PartLog: 1}, want: "mount the volume"},
		{damaged: counts{storage.PartLog: 1}, ofRocketMQ: true, want: "before a broker starts"},
		{damaged: counts{storage.PartState: 1, storage.PartQueue: 1}, file: "lockstep/store", want: "start the broker, which repairs"},
		{damaged: counts{storage.PartState: 1, storage.PartLog: 1}, file: "lockstep/suspect", want: "move the store away"},
	} {
		report := storage.Report{Records: c.records, Damaged: c.damaged, Findings: []storage.Finding{{File: c.file}}}
		if got := fmt.Sprint(damageRemedy(&report, c.ofRocketMQ)); !strings.Contains(got, c.want) || strings.Contains(got, "\n") {
			t.Errorf("%+v: %s", c, got)
		}
	}
}
