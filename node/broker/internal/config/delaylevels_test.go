package config

import (
	"testing"
	"time"
)

func TestDelayLevels(t *testing.T) {
	for text, second := range map[string]time.Duration{
		"": 5 * time.Second, " 1s \t2m ": 2 * time.Minute, "3h": 3 * time.Hour, "1s 366d": MaxDelay,
		"367d": 0, "0s": 0, "-1s": 0, "5": 0, "s": 0, "1s,5s": 0, "100ms": 0, "4294967295d": 0,
	} {
		var l DelayLevels
		if err := l.UnmarshalText([]byte(text)); (err != nil) != (second == 0) || err == nil && l.Delay(2) != second {
			t.Errorf("%q: level 2 is %v, error %v; want %v", text, l.Delay(2), err, second)
		}
	}
}

func FuzzDelayLevels(f *testing.F) {
	f.Add([]byte(DefaultDelayLevels), int64(19))
	f.Fuzz(func(t *testing.T, text []byte, level int64) {
		var l DelayLevels
		if l.UnmarshalText(text) == nil && (l.Delay(level) < time.Second || l.Delay(level) > MaxDelay) {
			t.Fatalf("level %d of %q is %v", level, text, l.Delay(level))
		}
	})
}
