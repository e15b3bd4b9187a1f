package simtest

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"sync"
	"syscall"
	"time"

	"lockstep/internal/explain/report"
)

// Worlds run in child processes of the test binary, because a world replaces crypto/rand.Reader and
// a hang cannot be stopped from inside. A child runs the calling test again, up to the call.

const (
	workerVariable = "SIMTEST_WORKER_OF"
	// The descriptors of a worker's pipes. Standard output stays the user's.
	jobsFD, answersFD = 3, 4
	// maxOutput is how much of a worker's output explains its end, in bytes.
	maxOutput = 8 << 10
	// quitWait is how long a hung worker may take to print its stacks.
	quitWait = 5 * time.Second
)

// callers holds each Caller that has made its call.
var callers sync.Map

type job struct {
	Plan        string
	Twice, Draw bool
}

type answer struct {
	Report *report.Report
	Idle   []string // faults that had no effect
	Page   []byte
	Lost   bool   // the run hung, died or cannot be repeated, so it is not shrunk
	Error  string // the job could not be done
}

func lost(format string, args ...any) answer {
	return answer{Lost: true, Report: &report.Report{Verdict: report.Broken, Reason: fmt.Sprintf(format, args...)}}
}

// workerOf reports whether this process is a worker of the caller, and of any.
func workerOf(c Caller) (mine, worker bool) {
	name, worker := os.LookupEnv(workerVariable)
	return name == c.Name(), worker
}

// serve answers jobs, and ends the process with the last.
func serve(do func(job) (answer, error)) {
	jobs, answers := json.NewDecoder(os.NewFile(jobsFD, "jobs")), json.NewEncoder(os.NewFile(answersFD, "answers"))
	queue := make(chan job)
	go func() { // also ends a hung worker whose parent has died
		for {
			var j job
			if jobs.Decode(&j) != nil {
				os.Exit(0)
			}
			queue <- j
		}
	}()
	for err := answers.Encode(answer{}); err == nil; { // the first answer says that the call was reached
		a, failed := do(<-queue)
		if failed != nil {
			a.Error = failed.Error()
		}
		err = answers.Encode(a)
	}
	os.Exit(1)
}

// worker is the parent's end of a child. It starts one when it needs one.
type worker struct {
	caller  string
	timeout time.Duration

	cmd           *exec.Cmd
	jobs, answers *os.File
	decoder       *json.Decoder
	output        *output
}

// pattern selects exactly one test.
func pattern(name string) string {
	parts := strings.Split(name, "/")
	for i, part := range parts {
		parts[i] = "^" + regexp.QuoteMeta(part) + "$"
	}
	return strings.Join(parts, "/")
}

func (w *worker) start() error {
	self, selfErr := os.Executable()
	jobsIn, jobsOut, jobsErr := os.Pipe()
	answersIn, answersOut, err := os.Pipe()
	w.jobs, w.answers, w.decoder, w.output = jobsOut, answersIn, json.NewDecoder(answersIn), &output{}
	cmd := exec.Command(self, "-test.run="+pattern(w.caller))
	cmd.Env, cmd.ExtraFiles = append(os.Environ(), workerVariable+"="+w.caller), []*os.File{jobsIn, answersOut}
	cmd.Stdout, cmd.Stderr, cmd.WaitDelay = w.output, w.output, quitWait
	if err = errors.Join(selfErr, jobsErr, err); err == nil {
		err = cmd.Start()
	}
	_, _ = jobsIn.Close(), answersOut.Close()
	if err != nil {
		_, _ = jobsOut.Close(), answersIn.Close()
		return fmt.Errorf("simtest: start a worker: %w", err)
	}
	w.cmd = cmd
	if _, err := w.await(max(w.timeout, time.Minute)); err != nil {
		return fmt.Errorf("simtest: a worker ran %s and did not reach this call; the test must make it in every run:\n%s", w.caller, w.stop())
	}
	return nil
}

func (w *worker) await(limit time.Duration) (a answer, err error) {
	if err = w.answers.SetReadDeadline(time.Now().Add(limit)); err == nil {
		err = w.decoder.Decode(&a)
	}
	return a, err
}

// do runs a job. A hang or the child's death is a finding.
func (w *worker) do(j job) (answer, error) {
	if w.cmd == nil {
		if err := w.start(); err != nil {
			return answer{}, err
		}
	}
	w.output.take()
	_ = json.NewEncoder(w.jobs).Encode(j) // a dead child shows below
	switch a, err := w.await(w.timeout); {
	case errors.Is(err, os.ErrDeadlineExceeded):
		w.output.take()
		_ = w.cmd.Process.Signal(syscall.SIGQUIT)
		_, _ = w.await(quitWait)
		return lost("the run hangs, or needs more than the Timeout of %v:\n%s", w.timeout, w.stop()), nil
	case err != nil:
		return lost("the run ended its process:\n%s", w.stop()), nil
	case a.Error != "":
		return a, errors.New("simtest: " + a.Error)
	default:
		return a, nil
	}
}

// stop ends the child, if there is one, and returns what it has printed.
func (w *worker) stop() string {
	if w.cmd == nil {
		return ""
	}
	_, _, _, _ = w.cmd.Process.Kill(), w.cmd.Wait(), w.jobs.Close(), w.answers.Close()
	w.cmd = nil
	return cmp.Or(w.output.take(), "(no output)")
}

// output keeps the first bytes that were written since the last take.
type output struct {
	mu   sync.Mutex
	text []byte
}

// Write never fails.
func (o *output) Write(p []byte) (int, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.text = append(o.text, p[:min(len(p), maxOutput-len(o.text))]...)
	return len(p), nil
}

func (o *output) take() string {
	o.mu.Lock()
	defer o.mu.Unlock()
	text := string(o.text)
	o.text = nil
	return text
}
