package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"syscall"
	"time"
)

// stepLimit bounds each wait. Clients poll routes every 30 s and rebalance every 20 s, and
// a loaded machine can make them miss several turns.
const stepLimit = 3 * time.Minute

// await polls check until it passes, and returns its last error if it never does.
func await(ctx context.Context, check func() error) error {
	ctx, cancel := context.WithTimeout(ctx, stepLimit)
	defer cancel()
	for {
		err := check()
		if err == nil {
			return nil
		}
		select {
		case <-ctx.Done():
			return errors.Join(err, context.Cause(ctx))
		case <-time.After(250 * time.Millisecond):
		}
	}
}

// process is a child that writes to the files path.out and path.err.
type process struct {
	cmd    *exec.Cmd
	path   string
	exited chan struct{}
}

// startProcess starts cmd, and calls abort when it exits.
func startProcess(cmd *exec.Cmd, path string, abort context.CancelCauseFunc) (*process, error) {
	stdout, outErr := os.Create(path + ".out")
	stderr, errErr := os.Create(path + ".err")
	defer func() { _, _ = stdout.Close(), stderr.Close() }() // the child has its own descriptors
	if err := errors.Join(outErr, errErr); err != nil {
		return nil, err
	}
	cmd.Stdout, cmd.Stderr = stdout, stderr
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	p := &process{cmd: cmd, path: path, exited: make(chan struct{})}
	go func() {
		_ = cmd.Wait() // ProcessState has the result
		abort(fmt.Errorf("%s ended (%v): see %s.err", cmd.Path, cmd.ProcessState, path))
		close(p.exited)
	}()
	return p, nil
}

// output returns the complete lines printed so far.
func (p *process) output() ([]byte, error) {
	out, err := os.ReadFile(p.path + ".out")
	return out[:bytes.LastIndexByte(out, '\n')+1], err
}

func (p *process) stop(signal syscall.Signal) {
	_ = p.cmd.Process.Signal(signal) // it may have exited
	<-p.exited
}
