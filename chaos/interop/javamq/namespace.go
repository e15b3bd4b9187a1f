package javamq

import (
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"syscall"
)

const isolatedVariable = "LOCKSTEP_ISOLATED"

// Isolate restarts this program, with the same arguments and process id, in a new network namespace
// that has only loopback. In the restarted program it returns nil, and every port is free.
// It needs Linux with unshare and ip.
func Isolate() error {
	if os.Getenv(isolatedVariable) != "" {
		return checkIsolated()
	}
	self, err := os.Executable()
	if err != nil {
		return err
	}
	unshare, err := exec.LookPath("unshare")
	if err != nil {
		return fmt.Errorf("a network namespace needs Linux and util-linux: %w", err)
	}
	args := []string{unshare, "--net"}
	if os.Geteuid() != 0 {
		args = append(args, "--map-root-user")
	}
	args = append(args, "sh", "-c", `ip link set lo up && exec "$0" "$@"`, self)
	return syscall.Exec(unshare, append(args, os.Args[1:]...), append(os.Environ(), isolatedVariable+"=1"))
}

// checkIsolated fails if a wildcard listener could be reached from another host.
func checkIsolated() error {
	links, err := net.Interfaces()
	for _, link := range links {
		if link.Flags&(net.FlagUp|net.FlagLoopback) == net.FlagUp {
			return errors.New("RocketMQ's daemons would listen on " + link.Name + ": call javamq.Isolate first")
		}
	}
	return err
}
