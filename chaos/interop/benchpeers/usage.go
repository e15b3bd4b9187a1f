package main

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"lockstep/chaos/interop/twin"
)

// usage is the sum over all daemons. Memory leaves out mapped files, which are page cache.
type usage struct {
	cpu       time.Duration
	memoryMiB float64
}

func usageOf(c twin.Group) (u usage, err error) {
	for _, m := range c {
		stat, statErr := os.ReadFile(fmt.Sprintf("/proc/%d/stat", m.Pid()))
		status, statusErr := os.ReadFile(fmt.Sprintf("/proc/%d/status", m.Pid()))
		if err := errors.Join(statErr, statusErr); err != nil {
			return u, err
		}
		_, after, _ := strings.Cut(string(stat), ") ")
		_, anonymous, _ := strings.Cut(string(status), "RssAnon:")
		var user, system, kib int64
		if _, err := fmt.Sscan(strings.Join(strings.Fields(after)[11:13], " ")+anonymous, &user, &system, &kib); err != nil {
			return u, fmt.Errorf("%s has exited: %w", m.Addr, err)
		}
		u.cpu += time.Duration(user+system) * 10 * time.Millisecond
		u.memoryMiB += float64(kib) / 1024
	}
	return u, nil
}
