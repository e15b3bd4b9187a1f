package workers

import (
	"fmt"
	"os"
	"testing"
	"time"
)

func TestWaitsForACoreDoNotCount(t *testing.T) {
	for _, c := range []struct {
		name                  string
		elapsed, waited, want time.Duration
	}{
		{"spins or hangs", answerLimit, 0, 0},
		{"is starved", answerLimit, answerLimit - time.Second, answerLimit - time.Second},
		{"spins on half a core", 2 * answerLimit, answerLimit, 0},
		{"is starved for ever", starvedLimit, 2 * starvedLimit, 0},
		{"has lost a thread that waited", time.Minute, -time.Hour, answerLimit - time.Minute},
	} {
		if got := timeLeft(c.elapsed, c.waited); got != c.want {
			t.Errorf("a worker that %s has %v left, want %v", c.name, got, c.want)
		}
	}
}

func TestWaitsAreReadFromTheScheduler(t *testing.T) {
	text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/schedstat", os.Getpid()))
	var ran, mainThread time.Duration
	_, _ = fmt.Sscan(string(text), &ran, &mainThread) // 0 where the system does not tell
	if waited := waitedForCore(os.Getpid()); waited < mainThread {
		t.Errorf("this process has waited for %v, and its main thread alone for %v", waited, mainThread)
	}
}
