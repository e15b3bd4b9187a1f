package commitlog

import (
	"testing"

	"lockstep/node"
	"lockstep/storage/vfs"
)

func TestOnlyALastingDisplacementIsAMove(t *testing.T) {
	lookups := map[rune]vfs.Location{'=': vfs.InPlace, '?': vfs.LocationUnknown, 'x': vfs.Displaced}
	for history, want := range map[string]bool{"x": false, "x=x": false, "???": false, "x?": false, "xx": true, "x?x": true, "xx?": true, "xx=": false} {
		var l location
		var now node.Time
		for _, lookup := range history {
			now = now.Add(UsageInterval)
			l.note(lookups[lookup], now)
			l.note(lookups[lookup], now) // a roll asks for another measurement at once
		}
		if l.moved != want {
			t.Errorf("after %s, moved is %v", history, l.moved)
		}
	}
}
