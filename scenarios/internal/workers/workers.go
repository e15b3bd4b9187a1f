// Package workers runs jobs in child processes and collects their reports. It knows no node code.
package workers

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"sync"
	"syscall"
	"time"

	"lockstep/sim/testbed/report"
)

// Program says what a worker process runs. The zero value is this program.
type Program struct {
	Path     string
	Verb     string // replaces Verb
	CoverDir string // where a program built with -cover leaves its counters
}

// Job is one run.
type Job struct {
	Name   string                         // for the user
	Line   string                         // what the worker reads
	Broken func(err error) *report.Report // the report if the worker crashes or hangs
}

// Verb is the argument with which a Pool starts its own program, which must then answer each job's line with a report.
const Verb = "worker"

// exitLimit is how long an idle worker may take to exit.
const exitLimit = 5 * time.Second

// Pool runs jobs on worker processes.
type Pool struct {
	Workers int
	Program Program
	Report  func(*report.Report) // called from one goroutine at a time
	Notes   io.Writer            // is told of each job that takes long or is interrupted; it may be nil
	mu      sync.Mutex
}

// Run does every job that next gives, until next reports false or ctx ends. Runs that
// are then under way are given up and not reported.
func (p *Pool) Run(ctx context.Context, next func() (Job, bool)) error {
	var take sync.Mutex
	errs := make([]error, p.Workers)
	var wg sync.WaitGroup
	for i := range p.Workers {
		wg.Add(1)
		go func() {
			defer wg.Done()
			errs[i] = p.serve(ctx, func() (Job, bool) {
				take.Lock()
				defer take.Unlock()
				return next()
			})
		}()
	}
	wg.Wait()
	return errors.Join(errs...)
}

func (p *Pool) serve(ctx context.Context, next func() (Job, bool)) error {
	r := Runner{Program: p.Program}
	defer r.Close()
	for {
		j, ok := next()
		if !ok || ctx.Err() != nil {
			return nil
		}
		rep, err := p.do(ctx, &r, j)
		if err != nil && ctx.Err() != nil {
			return nil
		}
		if err != nil {
			return err
		}
		p.mu.Lock()
		p.Report(rep)
		p.mu.Unlock()
	}
}

// Runner runs one job at a time in a worker process. The zero value is ready to use.
type Runner struct {
	Program Program
	w       *worker
}

// Do runs a job. If the worker crashes or hangs, the verdict is Broken and the next job gets
// a new worker. An error means that ctx ended or that no worker could be started.
func (r *Runner) Do(ctx context.Context, j Job) (rep *report.Report, err error) {
	if r.w == nil {
		if r.w, err = startWorker(r.Program); err != nil {
			return nil, err
		}
	}
	if rep, err = r.w.do(ctx, j); err == nil {
		return rep, nil
	}
	r.Close()
	if ctx.Err() != nil {
		return nil, ctx.Err()
	}
	return j.Broken(err), nil
}

// Close ends the worker.
func (r *Runner) Close() {
	r.w.close()
	r.w = nil
}

// worker is one child process.
type worker struct {
	cmd    *exec.Cmd
	in     io.WriteCloser
	out    *bufio.Reader
	stderr *tail
}

func startWorker(p Program) (*worker, error) {
	self, err := os.Executable()
	if err != nil {
		return nil, fmt.Errorf("find own program: %w", err)
	}
	w := &worker{cmd: exec.Command(cmp.Or(p.Path, self), cmp.Or(p.Verb, Verb)), stderr: &tail{}}
	w.cmd.Env = append(os.Environ(), "GOMAXPROCS=1", "GOGC=400")
	if p.CoverDir != "" {
		w.cmd.Env = append(w.cmd.Env, "GOCOVERDIR="+p.CoverDir)
	}
	w.cmd.Stderr = w.stderr
	w.cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} // a terminal's Ctrl-C is for this process
	if w.in, err = w.cmd.StdinPipe(); err != nil {
		return nil, fmt.Errorf("worker pipe: %w", err)
	}
	out, err := w.cmd.StdoutPipe()
	if err != nil {
		return nil, fmt.Errorf("worker pipe: %w", err)
	}
	w.out = bufio.NewReaderSize(out, 1<<20)
	if err := w.cmd.Start(); err != nil {
		return nil, fmt.Errorf("start worker: %w", err)
	}
	return w, nil
}

// do sends one job and reads its report; a worker that dies or does not answer
// in time is an error, and so is one that is given up because ctx ended.
func (w *worker) do(ctx context.Context, j Job) (*report.Report, error) {
	if _, err := io.WriteString(w.in, j.Line+"\n"); err != nil {
		return nil, fmt.Errorf("worker: %w", err)
	}
	defer watch(w.cmd.Process)()
	defer context.AfterFunc(ctx, func() { _ = w.cmd.Process.Kill() })()
	line, err := w.out.ReadBytes('\n')
	if err != nil {
		_ = w.cmd.Wait() // its exit code is in the text below
		return nil, fmt.Errorf("the worker process ended during the run (or took over %v): %s", answerLimit, w.stderr.text())
	}
	rep := new(report.Report)
	if err := json.Unmarshal(line, rep); err != nil {
		return nil, fmt.Errorf("worker answered %.80q: %w", line, err)
	}
	return rep, nil
}

func (w *worker) close() {
	if w == nil {
		return
	}
	_ = w.in.Close() // the worker exits at the end of its input, and writes its coverage counters
	stuck := time.AfterFunc(exitLimit, func() { _ = w.cmd.Process.Kill() })
	defer stuck.Stop()
	_ = w.cmd.Wait()
}

// tail keeps the end of what a worker wrote to stderr.
type tail struct {
	mu sync.Mutex
	b  []byte
}

const tailBytes = 4096

// Write keeps the last bytes.
func (t *tail) Write(p []byte) (int, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if len(t.b) < tailBytes { // the first lines of a panic say most
		t.b = append(t.b, p[:min(len(p), tailBytes-len(t.b))]...)
	}
	return len(p), nil
}

func (t *tail) text() string {
	t.mu.Lock()
	defer t.mu.Unlock()
	return strings.TrimSpace(string(t.b))
}
