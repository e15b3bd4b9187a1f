package timeline

import (
	"testing"
	"time"

	"lockstep/checker"
	"lockstep/internal/page"
)

func TestFirstViolationIsTheCause(t *testing.T) {
	got := firstViolation([]checker.Finding{
		{Judge: "liveness", At: 90}, {Judge: "activity", Name: "vacuous", At: 1}, {Judge: "register"}, {Judge: "queue", At: 5}, {Judge: "ledger", At: 30},
	})
	if got.Judge != "ledger" {
		t.Errorf("got %v", got)
	}
}

func TestOffsetsAreClippedAndBreakWhileDown(t *testing.T) {
	w := window{from: 1000, to: 1000 + time.Duration(right-left)} // a pixel is a nanosecond
	list := []sample{{1, true, 1, 0}, {2, true, 5, 0}, {1010, true, 9, 0}, {at: 1020}, {1030, true, 7, 0}, {5000, true, 8, 0}}
	const want = "M100 5H110V9H120M130 7H970"
	if got := w.steps(w.visible(list), func(s sample) page.Pixels { return page.Pixels(s.end) }); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
