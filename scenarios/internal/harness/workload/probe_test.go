package workload

import (
	"testing"
	"time"
)

func TestAProbeInsistsOnlyForAWhile(t *testing.T) {
	for _, c := range []struct {
		earlier     string
		silences    int
		fails       bool
		wantTimeout time.Duration
	}{
		{"", 0, false, time.Second},
		{"", 3, false, time.Second},
		{"", 1000, true, 2 * time.Second},
		{"an earlier request failed", 0, true, time.Second},
	} {
		p, tries := probe{timeout: time.Second, failure: c.earlier}, 0
		p.insist(func() {
			if tries++; tries <= c.silences {
				p.expect(false, "no answer")
				p.timeout *= 2
			}
		})
		if (p.failure != "") != c.fails || p.timeout != c.wantTimeout {
			t.Errorf("%+v: failure %q, time-out %v", c, p.failure, p.timeout)
		}
	}
}
