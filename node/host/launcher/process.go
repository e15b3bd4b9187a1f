// Package launcher starts daemons as child processes on this machine. Start is the one way
// in which lockstep up, drill chaos and drill bench do so. A Plan lays out a local cluster in
// a directory, and Supervise runs it.
package launcher

import (
	"cmp"
	"os"
	"os/exec"
	"runtime"
	"syscall"

	"lockstep/internal/program"
)

// Attrs say how a child process relates to this one.
type Attrs struct {
	Log      string         // file to which its output is appended; "" keeps the command's own
	Orphaned syscall.Signal // what it gets on Linux when this process dies; 0 means SIGKILL
	OwnGroup bool           // keeps a terminal's Ctrl-C from it
}

// Process is a started child process. Its methods are safe for concurrent use.
type Process struct {
	cmd  *exec.Cmd
	done chan struct{}
	err  error // of cmd.Wait; set before done is closed
}

// Start starts cmd and reaps it when it exits.
func Start(cmd *exec.Cmd, a Attrs) (*Process, error) {
	if a.Log != "" {
		log, err := os.OpenFile(a.Log, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o640)
		if err != nil {
			return nil, err
		}
		defer func() { _ = log.Close() }() // the child writes through its own descriptor
		cmd.Stdout, cmd.Stderr = log, log
	}
	cmd.SysProcAttr = program.Tied(cmp.Or(a.Orphaned, syscall.SIGKILL))
	cmd.SysProcAttr.Setpgid = a.OwnGroup
	p := &Process{cmd: cmd, done: make(chan struct{})}
	started := make(chan error)
	go func() {
		// Linux signals the child when the starting thread ends, so hold it until the child exits.
		runtime.LockOSThread()
		defer runtime.UnlockOSThread()
		err := cmd.Start()
		started <- err
		if err == nil {
			p.err = cmd.Wait()
			close(p.done)
		}
	}()
	if err := <-started; err != nil {
		return nil, err
	}
	return p, nil
}

// PID is the process id.
func (p *Process) PID() int { return p.cmd.Process.Pid }

// Signal sends s to the process. After its exit it returns os.ErrProcessDone.
func (p *Process) Signal(s syscall.Signal) error { return p.cmd.Process.Signal(s) }

// Kill sends SIGKILL and waits for the exit.
func (p *Process) Kill() error {
	if err := p.Signal(syscall.SIGKILL); err != nil {
		return err
	}
	<-p.done
	return nil
}

// Done is closed when the process has exited.
func (p *Process) Done() <-chan struct{} { return p.done }

// Wait waits for the exit and returns what exec.Cmd.Wait does. It may be called repeatedly.
func (p *Process) Wait() error {
	<-p.done
	return p.err
}

// ExitCode waits for the exit and returns its code, or -1 after a fatal signal.
func (p *Process) ExitCode() int {
	<-p.done
	return p.cmd.ProcessState.ExitCode()
}
