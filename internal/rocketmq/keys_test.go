package rocketmq

import (
	"slices"
	"testing"
)

func TestTables(t *testing.T) {
	for _, kind := range Kinds {
		if list := Keys(kind); len(list) < 80 || !slices.IsSorted(list) {
			t.Errorf("%s: %d keys, sorted %v", kind, len(list), slices.IsSorted(list))
		}
	}
	for _, key := range Former() {
		if slices.Contains(Keys("broker"), key) {
			t.Errorf("%s is a key of brokers", key)
		}
	}
}

func TestNear(t *testing.T) {
	known := Keys("broker")
	for key, want := range map[string]string{"flushDiskTyp": "flushDiskType", "BROKERNAME": "brokerName", "x": "", "flyingSaucers": ""} {
		if got := Near(key, known); got != want {
			t.Errorf("%s: %q, want %q", key, got, want)
		}
	}
	if got := Near("x", nil); got != "" {
		t.Errorf("of nothing: %q", got)
	}
}

func TestEachBehaviourKeyIsRocketMQsAndListedOnce(t *testing.T) {
	known := slices.Concat(Keys("broker"), Keys("controller"), Keys("namesrv"), Keys("proxy"))
	seen := map[string]bool{}
	for _, b := range behaviours {
		for key := range b.keys {
			if seen[key] || !slices.Contains(known, key) {
				t.Errorf("%s is listed twice, or RocketMQ has no such key", key)
			}
			seen[key] = true
			described, _ := BehaviourOf(key)
			if Caution(key, described.Defaults[0]) != "" || Caution(key, "other") != key+" has no effect: "+b.instead {
				t.Errorf("%s warns of its default, or not of another value", key)
			}
		}
	}
}
