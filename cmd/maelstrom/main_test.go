package main

import (
	"bytes"
	"cmp"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	standin "lockstep/chaos/maelstrom"
	"lockstep/chaos/maelstrom/check"
	"lockstep/internal/sample"
	"lockstep/node"
	"lockstep/node/host/maelstrom"
)

// asNode tells a copy of the test binary to be the command.
const asNode = "LOCKSTEP_MAELSTROM_NODE"

// TestMain makes the test binary the program that the stand-in starts and kills.
func TestMain(m *testing.M) {
	if os.Getenv(asNode) != "" {
		main()
		return
	}
	os.Exit(m.Run())
}

// TestWorkloads: each workload holds under the stand-in: after four good seconds the
// network is cut and says things twice, and all nodes are killed, started again in
// their folders, stopped for a while, and killed again.
func TestWorkloads(t *testing.T) {
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	var runs sync.WaitGroup // they wait more than they compute
	for _, workload := range sample.Of(t, 1, standin.Workloads, sample.Printed) {
		runs.Go(func() {
			o := standin.Defaults()
			o.Workload, o.Bin, o.Env, o.Args = workload, self, []string{asNode + "=1"}, []string{"--data", "."}
			o.NodeCount, o.Concurrency, o.Rate, o.Latency, o.LatencyDist = 3, "8n", 100, 5, "exponential"
			o.Nemesis, o.NemesisInterval, o.TimeLimit, o.Seed = standin.Faults, 3*time.Second, 9*time.Second, 465
			o.Quiet, o.FinalLimit, o.Data = 3*time.Second, time.Minute, filepath.Join(t.TempDir(), workload)
			if workload == "echo" || workload == "unique-ids" {
				// They have no final phase, so their clients must not wait for the killed nodes until the run ends.
				o.RequestTimeout = time.Second
			}
			if err := o.Validate(); err != nil {
				t.Error(err)
				return
			}
			rep, err := standin.Run(t.Context(), &o)
			if err == nil && rep.Verdict == check.Unknown && len(rep.Exceptions) == 0 {
				// On a busy machine, the restart can use up the time before the next kill.
				o.TimeLimit *= 3
				o.Data += "-longer"
				rep, err = standin.Run(t.Context(), &o)
			}
			if err != nil {
				t.Error(err)
				return
			}
			if rep.Verdict != check.Valid || len(rep.Exceptions) > 0 {
				var told strings.Builder
				rep.WriteTable(&told)
				t.Errorf("not valid:\n%s", &told)
			}
		})
	}
	runs.Wait()
}

// run runs the command on lines of input.
func run(t *testing.T, in string, args ...string) (out, report string, err error) {
	t.Helper()
	var stdout, stderr bytes.Buffer
	c := newCommand(strings.NewReader(in), &stdout, &stderr)
	c.SetArgs(args)
	c.SetOut(&stdout)
	c.SetErr(io.Discard)
	err = c.Execute()
	return stdout.String(), stderr.String(), err
}

// TestServes: messages on standard output and nothing else, the timers first on
// standard error, and the end of the input is the end.
func TestServes(t *testing.T) {
	out, report, err := run(t, `{"id":0,"src":"c0","dest":"n0","body":{"type":"init","msg_id":1,"node_id":"n0","node_ids":["n0"]}}
no JSON
{"id":1,"src":"c1","dest":"n0","body":{"type":"echo","msg_id":1,"echo":"hi"}}
`, "--data", t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	want := `{"src":"n0","dest":"c0","body":{"in_reply_to":1,"type":"init_ok"}}
{"src":"n0","dest":"c1","body":{"in_reply_to":1,"type":"echo_ok","echo":"hi"}}
`
	if out != want {
		t.Errorf("got\n%swant\n%s", out, want)
	}
	if !strings.HasPrefix(report, "timers: ") || !strings.Contains(report, "skipped a line") {
		t.Errorf("report %q", report)
	}
}

func TestOnlyANewTestEmptiesTheDefaultFolder(t *testing.T) {
	t.Setenv("TMPDIR", t.TempDir())
	byDefault, err := maelstrom.RunFolder()
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		client, data string
		kept         bool
	}{{"c0", "", false}, {"c1", "", false}, {"c2", "", true}, {"c0", t.TempDir(), true}} {
		earlier := filepath.Join(cmp.Or(c.data, byDefault), "n0", "earlier")
		if err := os.MkdirAll(earlier, 0o750); err != nil {
			t.Fatal(err)
		}
		init := `{"src":"` + c.client + `","dest":"n0","body":{"type":"init","msg_id":1,"node_id":"n0","node_ids":["n0","n1"]}}`
		if out, _, err := run(t, init+"\n", "--data", c.data); err != nil || !strings.Contains(out, "init_ok") {
			t.Fatalf("%q, %v", out, err)
		}
		if _, err := os.Stat(earlier); (err == nil) != c.kept {
			t.Errorf("%+v: %v", c, err)
		}
	}
}

// TestNoFolder: a node whose folder cannot be made says so and answers init with
// an error.
func TestNoFolder(t *testing.T) {
	out, report, err := run(t, `{"src":"c0","dest":"n0","body":{"type":"init","msg_id":1,"node_id":"n0","node_ids":["n0"]}}
{"src":"c1","dest":"n0","body":{"type":"echo","msg_id":1,"echo":"hi"}}
`, "--data", "/dev/null/x")
	if err != nil || !strings.Contains(out, `"code":13`) || strings.Count(out, "\n") != 1 || !strings.Contains(report, "data folder") {
		t.Errorf("%q, %q, %v", out, report, err)
	}
}

// TestFlags: help teaches, and wrong flags are named.
func TestFlags(t *testing.T) {
	out, _, err := run(t, "", "--help")
	if err != nil || !strings.Contains(out, "./maelstrom test -w kafka") || !strings.Contains(out, "--data") {
		t.Errorf("%v\n%s", err, out)
	}
	for _, args := range [][]string{{"--scale", "0"}, {"--scale", "x"}, {"--log-level", "loud"}, {"--answer", "0s"}, {"--answer-register", "-1s"}, {"extra"}, {"--fly"}} {
		if out, _, err := run(t, "", args...); err == nil || out != "" || !strings.Contains(err.Error(), args[0]) {
			t.Errorf("%v: %v, %q", args, err, out)
		}
	}
}

// gone is an input that can no longer be read, as a terminal that went away.
type gone struct{}

// Read fails.
func (gone) Read([]byte) (int, error) { return 0, errors.New("input/output error") }

// TestExitCodes: only what is wrong with the command line is its user's to correct.
func TestExitCodes(t *testing.T) {
	for _, c := range []struct {
		name string
		in   io.Reader
		args []string
		code int
		want string
	}{
		{"flag", strings.NewReader(""), []string{"--fly"}, node.ExitRefused, "--fly"},
		{"flag's value", strings.NewReader(""), []string{"--scale", "99"}, node.ExitRefused, "--scale"},
		{"argument", strings.NewReader(""), []string{"extra"}, node.ExitRefused, "extra"},
		{"input", gone{}, nil, node.ExitFailed, "input/output error"},
	} {
		cmd := newCommand(c.in, io.Discard, io.Discard)
		cmd.SetArgs(c.args)
		err := cmd.Execute()
		if err == nil || exitCode(err) != c.code || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: exit code %d of %v", c.name, exitCode(err), err)
		}
	}
}
