package workers

import (
	"fmt"
	"os"
	"path/filepath"
	"time"
)

// answerLimit is how long a worker may take for one run before it is killed. The time in which it waits
// for a core does not count: a sweep at a low priority gets almost none beside a build.
const answerLimit = 4 * time.Minute

// starvedLimit is how long a run may take with those waits.
const starvedLimit = time.Hour

// watch kills a worker whose run takes too long, unless stop is called before.
func watch(p *os.Process) (stop func()) {
	done := make(chan struct{})
	start, waitedBefore := time.Now(), waitedForCore(p.Pid)
	go func() {
		for left := answerLimit; left > 0; left = timeLeft(time.Since(start), waitedForCore(p.Pid)-waitedBefore) {
			select {
			case <-done:
				return
			case <-time.After(max(left, time.Second)):
			}
		}
		_ = p.Kill() // it may have ended
	}()
	return func() { close(done) }
}

// timeLeft is how much longer a run may take.
func timeLeft(elapsed, waited time.Duration) time.Duration {
	return min(answerLimit+max(waited, 0), starvedLimit) - elapsed
}

// waitedForCore is how long the threads of a process have been runnable without running. It is 0
// where the system does not tell, as on macOS.
func waitedForCore(pid int) (sum time.Duration) {
	threads, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/schedstat", pid)) // the pattern is valid
	for _, name := range threads {
		text, _ := os.ReadFile(name) // a thread that has ended adds nothing
		var ran, waited time.Duration
		if _, err := fmt.Sscan(string(text), &ran, &waited); err == nil {
			sum += waited
		}
	}
	return sum
}
