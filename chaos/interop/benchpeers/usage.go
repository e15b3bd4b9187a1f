package main

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"time"
)

// usage is a sum over daemons. Memory leaves out mapped files, which are page cache.
type usage struct {
	cpu       time.Duration
	readBytes int64 // from the device
	memoryMiB float64
}

// using returns what the processes used during work, and their memory after it.
func (t *trial) using(pids []int, work func()) usage {
	before, beforeErr := usageOf(pids)
	work()
	after, afterErr := usageOf(pids)
	t.check(errors.Join(beforeErr, afterErr))
	return usage{after.cpu - before.cpu, after.readBytes - before.readBytes, after.memoryMiB}
}

func usageOf(pids []int) (u usage, err error) {
	for _, pid := range pids {
		stat, statErr := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
		status, statusErr := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
		io, ioErr := os.ReadFile(fmt.Sprintf("/proc/%d/io", pid))
		if err := errors.Join(statErr, statusErr, ioErr); err != nil {
			return u, err
		}
		_, after, _ := strings.Cut(string(stat), ") ")
		_, anonymous, _ := strings.Cut(string(status), "RssAnon:")
		_, device, _ := strings.Cut(string(io), "read_bytes:")
		device, _, _ = strings.Cut(device, "\n")
		var user, system, read, kib int64
		if _, err := fmt.Sscan(strings.Join(strings.Fields(after)[11:13], " ")+device+anonymous, &user, &system, &read, &kib); err != nil {
			return u, fmt.Errorf("daemon %d has exited: %w", pid, err)
		}
		u.cpu += time.Duration(user+system) * 10 * time.Millisecond
		u.readBytes += read
		u.memoryMiB += float64(kib) / 1024
	}
	return u, nil
}
