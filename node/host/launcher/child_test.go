package launcher

import (
	"os/exec"
	"syscall"
	"testing"
)

// TestKilledBy: a child that our signal reached before it handled any has not failed.
func TestKilledBy(t *testing.T) {
	for script, want := range map[string]bool{"kill -TERM $$": true, "kill -KILL $$": false, "exit 15": false, "exit 0": false} {
		e := exit{err: exec.Command("sh", "-c", script).Run()}
		if e.killedBy(syscall.SIGTERM) != want {
			t.Errorf("%s ended with %v: want %v", script, e.err, want)
		}
	}
}
