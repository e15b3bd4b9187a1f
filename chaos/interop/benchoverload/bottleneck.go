package main

import (
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"syscall"

	"lockstep/chaos/interop/twin"
)

const bodyBytes = 16 << 10

type (
	bitsPerSecond   uint64
	bytesPerSecond  uint64
	bodiesPerSecond float64
)

// bottleneck is a resource of each broker that the kernel limits.
type bottleneck interface {
	fmt.Stringer
	capacity() bodiesPerSecond
	// impose limits a group that is not started yet, and returns the starter to use for it.
	// It adds to undo what it has set up, also if it fails.
	impose(group twin.Group, start twin.Starter, undo *cleanup) (twin.Starter, error)
}

// cleanup holds the steps that take a set-up back.
type cleanup []func() error

func (c *cleanup) add(step func() error) { *c = append(*c, step) }

// run takes all steps, the newest first, also after one has failed.
func (c *cleanup) run() (err error) {
	for _, step := range slices.Backward(*c) {
		err = errors.Join(err, step())
	}
	return err
}

// execute runs a tool in a process group of its own. Ctrl-C therefore cannot
// stop the tool between its effect and its report, which would hide the effect from the cleanup.
func execute(words ...string) error {
	cmd := exec.Command(words[0], words[1:]...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w: %s", strings.Join(words, " "), err, strings.TrimSpace(string(out)))
	}
	return nil
}
