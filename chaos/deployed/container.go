package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"
)

// container is one daemon as a deployment describes it.
type container struct {
	name    string
	host    string            // its DNS name; empty if it is reached at 127.0.0.1
	args    []string          // of the lockstep command
	files   map[string]string // path to content
	probes  []string          // ":PORT/PATH"
	exposed []servicePort     // its ports for clients outside Kubernetes

	ip  string
	cmd *exec.Cmd
}

// assignAddresses gives each named host a loopback address of its own.
func assignAddresses(containers []*container, work string) error {
	hosts := []byte("127.0.0.1 localhost\n")
	for i, c := range containers {
		c.ip = "127.0.0.1"
		if c.host != "" {
			c.ip = fmt.Sprintf("127.0.1.%d", i+1)
			hosts = fmt.Appendf(hosts, "%s %s\n", c.ip, c.host)
		}
	}
	return os.WriteFile(filepath.Join(work, "hosts"), hosts, 0o644)
}

// start changes two things: the container's paths move into a directory, and it binds its own address only.
func (c *container) start(ctx context.Context, work string) error {
	root := filepath.Join(work, c.name)
	move := strings.NewReplacer("/var/lib/lockstep", root, "/etc/lockstep", root)
	if err := os.MkdirAll(root, 0o755); err != nil {
		return err
	}
	for path, text := range c.files {
		if err := os.WriteFile(filepath.Join(root, filepath.Base(path)), []byte(move.Replace(text)), 0o644); err != nil {
			return err
		}
	}
	c.cmd = exec.CommandContext(ctx, "lockstep", "--log-level", "warn")
	for _, arg := range c.args {
		c.cmd.Args = append(c.cmd.Args, move.Replace(arg))
	}
	c.cmd.Args = append(c.cmd.Args, "--set", "bindAddress="+c.ip)
	c.cmd.Env, c.cmd.Stderr = append(os.Environ(), "HOME="+root), os.Stderr
	return c.cmd.Start()
}

// stop requires exit code 0.
func (c *container) stop() error {
	if c.cmd.Process == nil {
		return nil
	}
	if err := errors.Join(c.cmd.Process.Signal(syscall.SIGTERM), c.cmd.Wait()); err != nil {
		return fmt.Errorf("stop %s: %w", c.name, err)
	}
	return nil
}

func (c *container) awaitProbes(ctx context.Context) error {
	client := http.Client{Timeout: 3 * time.Second}
	for _, probe := range c.probes {
		for {
			if r, err := client.Get("http://" + c.ip + probe); err == nil && r.Body.Close() == nil && r.StatusCode == http.StatusOK {
				break
			}
			select {
			case <-ctx.Done():
				return fmt.Errorf("%s: probe %s never succeeded", c.name, probe)
			case <-time.After(100 * time.Millisecond):
			}
		}
	}
	return nil
}

func tool(ctx context.Context, args ...string) (string, error) {
	out, err := exec.CommandContext(ctx, "lockstep", args...).CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("lockstep %s: %w: %s", args[0], err, out)
	}
	return string(out), nil
}
