package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// program is a client application that is driven through its standard input and output.
type program struct {
	cmd    *exec.Cmd
	log    *os.File // gets both outputs
	input  io.Writer
	output *bufio.Scanner
}

// application is something that ../run has built.
type application struct {
	built     string
	mainClass string // "" for a Go or Python program
}

func (a application) start(ctx context.Context, o options, namesrv string) (*program, error) {
	built, home := filepath.Join(o.bin, a.built), filepath.Join(o.data, a.built+a.mainClass)
	p := &program{cmd: exec.CommandContext(ctx, built)}
	if a == pythonFeatures {
		p.cmd = exec.CommandContext(ctx, "python3", filepath.Join(built, "app.py"))
	}
	if a.mainClass != "" {
		jars, err := os.ReadFile(filepath.Join(built, "classpath"))
		if err != nil {
			return nil, err
		}
		p.cmd = exec.CommandContext(ctx, "java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-XX:-UsePerfData", "-Xmx256m",
			"-Duser.home="+home, "-Duser.language=en", "-cp", built+":"+string(jars), a.mainClass)
	}
	dirErr := os.MkdirAll(home, 0o750)
	log, logErr := os.Create(home + ".log")
	input, inErr := p.cmd.StdinPipe()
	output, outErr := p.cmd.StdoutPipe()
	p.log, p.input, p.output = log, input, bufio.NewScanner(io.TeeReader(output, log))
	p.cmd.Dir, p.cmd.Stderr, p.cmd.Env = home, log, append(os.Environ(), "NAMESRV_ADDR="+namesrv, "ROCKETMQ_HOME="+home, "HOME="+home)
	if o.namespace != "" {
		p.cmd.Env = append(p.cmd.Env, "NAMESPACE="+o.namespace)
	}
	if err := errors.Join(dirErr, logErr, inErr, outErr); err != nil {
		return nil, err
	}
	return p, p.cmd.Start()
}

// readUntil returns the output before a line, and whether that line came.
func (p *program) readUntil(line string) (string, bool) {
	var text strings.Builder
	for p.output.Scan() {
		if p.output.Text() == line {
			return text.String(), true
		}
		text.WriteString(p.output.Text() + "\n")
	}
	return text.String(), false
}

func (p *program) wait() error {
	if err := errors.Join(p.cmd.Wait(), p.log.Close()); err != nil {
		return fmt.Errorf("%w: see %s", err, p.log.Name())
	}
	return nil
}

func (p *program) kill() {
	_, _ = p.cmd.Process.Kill(), p.wait() // it may have exited
}
