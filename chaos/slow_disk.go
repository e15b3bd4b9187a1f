package chaos

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"time"
)

// ErrNeedsTracer says that this machine does not let the user delay a daemon's syncs.
var ErrNeedsTracer = errors.New("a slow disk needs Linux with strace(1), and root or kernel.yama.ptrace_scope=0")

const syncDelay = 5 * time.Second

// checkTracer fails unless strace can attach to a process that is not its child.
func checkTracer() error {
	if _, err := exec.LookPath("strace"); err != nil {
		return fmt.Errorf("%w: %w", ErrNeedsTracer, err)
	}
	scope, err := os.ReadFile("/proc/sys/kernel/yama/ptrace_scope")
	if err == nil && strings.TrimSpace(string(scope)) != "0" && os.Geteuid() != 0 {
		return ErrNeedsTracer
	}
	if out, err := exec.Command("strace", "-qq", "-o", os.DevNull, "true").CombinedOutput(); err != nil {
		return fmt.Errorf("%w: %s", ErrNeedsTracer, strings.TrimSpace(string(out)))
	}
	return nil
}

// slowSyncs delays each sync of a daemon. Its other threads, and so its heartbeats, go on.
func slowSyncs(d *daemon) error {
	const calls = "fsync,fdatasync"
	tracer := exec.Command("strace", "-f", "-qq", "-o", os.DevNull, "-p", strconv.Itoa(d.proc.PID()),
		"-e", "trace="+calls, "-e", fmt.Sprintf("inject=%s:delay_enter=%d", calls, syncDelay.Microseconds()))
	if err := tracer.Start(); err != nil {
		return err
	}
	d.tracer = tracer
	return nil
}

// fastSyncs ends the delay, if there is one.
func fastSyncs(d *daemon) error {
	tracer := d.tracer
	if d.tracer = nil; tracer == nil {
		return nil
	}
	err := tracer.Process.Kill()
	if _ = tracer.Wait(); tracer.ProcessState.Exited() {
		return fmt.Errorf("strace did not stay attached to %s", d.name)
	}
	return err
}
