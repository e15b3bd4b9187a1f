package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"syscall"
	"testing"

	"lockstep/node/host/launcher"
)

// brokenPipe returns the write end of a pipe that is "full" or "closed".
func brokenPipe(t *testing.T, state string) *os.File {
	t.Helper()
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _, _ = r.Close(), w.Close() })
	if state == "closed" {
		_ = r.Close()
		return w
	}
	fd := int(w.Fd())
	for err = syscall.SetNonblock(fd, true); err == nil; {
		_, err = syscall.Write(fd, make([]byte, 512))
	}
	if !errors.Is(err, syscall.EAGAIN) {
		t.Fatal(err)
	}
	if err := syscall.SetNonblock(fd, false); err != nil {
		t.Fatal(err)
	}
	return w
}

func TestDaemonSurvivesBrokenStderrAndHangup(t *testing.T) {
	for _, state := range []string{"full", "closed"} {
		t.Run(state, func(t *testing.T) {
			t.Parallel()
			ctx, cancel := context.WithTimeout(t.Context(), patience)
			defer cancel()
			port := ports(t, 3)
			conf := write(t, controllerLines(t.TempDir(), "bindAddress=127.0.0.1", fmt.Sprint("adminPort=", port),
				"controllerDLegerPeers=n0-"+join(launcher.Host, port+1), "controllerRPCAddrs="+join(launcher.Host, port+2))...)
			first, second := exec.CommandContext(ctx, binary, "controller", "-c", conf), exec.CommandContext(ctx, binary, "controller", "-c", conf)
			first.Stderr, second.Stderr = brokenPipe(t, state), brokenPipe(t, state)
			if err := first.Start(); err != nil {
				t.Fatal(err)
			}
			leads := func() bool { code, _ := probe(port, "/writable"); return code == http.StatusOK }
			until(t, "the controller leads", leads)
			if err := first.Process.Signal(syscall.SIGHUP); err != nil {
				t.Fatal(err)
			}
			if err := second.Run(); second.ProcessState.ExitCode() != 1 {
				t.Errorf("a second daemon on the same ports: %v, want exit code 1", err)
			}
			until(t, "the controller still leads", leads)
			if err := errors.Join(first.Process.Signal(syscall.SIGTERM), first.Wait()); err != nil {
				t.Errorf("stop: %v", err)
			}
		})
	}
}
