package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"
)

// container is a running service. Each channel is closed once its state has been reached.
type container struct {
	service
	name, network, logPath      string
	mounts                      []string // DIR:PATH
	started, healthy, completed chan struct{}
}

func newContainer(name string, s service, work string) *container {
	return &container{
		service: s, name: name, logPath: filepath.Join(work, name+".log"),
		started: make(chan struct{}), healthy: make(chan struct{}), completed: make(chan struct{}),
	}
}

// live waits for the service's dependencies, and runs it to its end.
func (c *container) live(ctx context.Context, p *project) error {
	for name, d := range c.DependsOn {
		other, ok := p.containers[name]
		if !ok {
			return fmt.Errorf("it depends on %s, which is no service", name)
		}
		if err := await(ctx, other.reaches(d.Condition)); err != nil {
			return err
		}
	}
	close(c.started)
	if err := c.exec(p.commandOf(c.service)); err != nil {
		return err
	}
	close(c.completed)
	return nil
}

func (c *container) reaches(state condition) <-chan struct{} {
	switch state {
	case isHealthy:
		return c.healthy
	case hasCompleted:
		return c.completed
	}
	return c.started
}

// probe repeats the health check until it succeeds. Like an engine, it does not use the entry point.
func (c *container) probe(ctx context.Context) {
	test := c.Healthcheck.Test
	if len(test) < 2 || await(ctx, c.started) != nil {
		return
	}
	args := test[1:]
	if test[0] == "CMD-SHELL" {
		args = []string{"/bin/sh", "-c", test[1]}
	}
	for ctx.Err() == nil {
		time.Sleep(probePause)
		if c.exec(args) == nil {
			close(c.healthy)
			return
		}
	}
}

func (c *container) exec(args []string) error {
	out, err := os.OpenFile(c.logPath, os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o666)
	if err != nil {
		return err
	}
	defer func() { _ = out.Close() }()
	cmd := exec.Command("nsenter", "--net=/run/netns/"+c.network, "buildah", "run", "--no-hosts", "--hostname", c.name)
	for flag, values := range map[string][]string{
		"--env":        c.Environment,
		"--volume":     c.mounts,
		"--user":       strings.Fields(c.User),
		"--workingdir": strings.Fields(c.WorkingDir),
	} {
		for _, value := range values {
			cmd.Args = append(cmd.Args, flag, value)
		}
	}
	cmd.Args = append(append(cmd.Args, c.name, "--"), args...)
	cmd.Stdout, cmd.Stderr = out, out
	return cmd.Run()
}

func (c *container) printLog() {
	const lastLines = 25
	text, err := os.ReadFile(c.logPath)
	if err != nil {
		log.Printf("%s has not started", c.name)
		return
	}
	lines := strings.Split(string(text), "\n")
	log.Printf("%s:\n%s", c.name, strings.Join(lines[max(0, len(lines)-lastLines):], "\n"))
}
