package monitor

import (
	"math/rand/v2"
	"testing"
	"time"

	"lockstep/internal/ha"
	"lockstep/node"
)

func TestTimelineKeepsItsErrorBound(t *testing.T) {
	rnd := rand.New(rand.NewPCG(1, 2))
	var line Timeline
	var now node.Time
	var appended []node.Time // by offset
	for range 200_000 {
		now = now.Add(time.Duration(rnd.Int64N(1 << (20 + rnd.IntN(16)))))
		if appended = append(appended, now); len(appended) > 10 && rnd.IntN(1000) == 0 {
			appended = appended[:len(appended)-10]
		}
		end := len(appended)
		line.Note(now, ha.LogOffset(end))
		off := end - 1 - rnd.IntN(min(end, 1<<rnd.IntN(18)))
		got, want := line.Age(now, ha.LogOffset(off)), now.Sub(appended[off])
		if got < want || got > want+want/10+resolution || len(line.marks) > maxMarks || line.Age(now, ha.LogOffset(end)) != 0 {
			t.Fatalf("offset %d of %d: age %v, want %v; %d marks", off, end, got, want, len(line.marks))
		}
	}
}
