package names

import (
	"strings"
	"testing"

	"lockstep/storage"
)

func TestNames(t *testing.T) {
	for name, ok := range map[string]bool{
		"T": true, "a|b%c_d-e": true, strings.Repeat("t", 127): true, "%RETRY%" + strings.Repeat("g", 120): true,
		"": false, "a.b": false, "a b": false, "é": false, strings.Repeat("t", 128): false, "%RETRY%" + strings.Repeat("g", 249): false,
	} {
		if got := CheckTopicName(name) == ""; got != ok {
			t.Errorf("topic %.30q legal: %v", name, got)
		}
	}
	if CheckGroupName(strings.Repeat("g", 120)) != "" || CheckGroupName(strings.Repeat("g", 121)) == "" {
		t.Error("the group name limit is not 120")
	}
	for _, name := range []string{ScheduleTopic, HalfTopic, OpHalfTopic, storage.MetaTopic, storage.BarrierTopic, "rmq_sys_LOCKSTEP_X"} {
		if !SendForbidden(name) {
			t.Errorf("clients may send to %s", name)
		}
	}
	if SendForbidden("T") || SendForbidden("%RETRY%g") || SendForbidden(BenchmarkTopic) {
		t.Error("clients may not send to an ordinary topic")
	}
}
