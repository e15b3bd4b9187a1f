package rehearse

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"lockstep/sim/testbed/report"
)

func TestRequirementsOfTheService(t *testing.T) {
	f := &Fault{Name: "f", Single: true, samples: []sample{
		{service: report.Service{Failed: 31, SendP99: time.Second, DeliveryP99: time.Second}, replay: "first"},
		{service: report.Service{Failed: 2, SendP99: 2 * time.Second, DeliveryP99: 20 * time.Second}, replay: "second"},
	}}
	for text, want := range map[string]string{
		"failed-sends=31%,send-p99=2s,delivery-p99=20s": "[]",
		"failed-sends=0%": "31% of a run's sends failed or have an unknown outcome first",
		"send-p99=1.5s":   "sends is 2s second",
		"delivery-p99=5s": "deliveries is 20s second",
	} {
		q, err := ParseRequirement(text)
		if got := fmt.Sprint(check(q, f)); err != nil || q.String() != text || !strings.Contains(got, want) {
			t.Errorf("%s reads as %v (%v), and gives %s", text, q, err, got)
		}
	}
}
