package simtest_test

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"

	"lockstep/sim/simtest"
)

// counter adds up the deposits that it receives, and takes a duplicate for a new one.
type counter struct{ sent, received int }

func (c *counter) Receive(_ string, n int) { c.received += n }

func deposits(each func(env *simtest.Env[int])) simtest.Test[int] {
	return simtest.Test[int]{Servers: []string{"bank"}, Clients: []string{"alice"}, Faults: []simtest.Fault{simtest.Crash}, Seeds: 5,
		Start: func(env *simtest.Env[int]) (simtest.Node[int], error) {
			c := &counter{}
			var deposit func()
			deposit = func() {
				c.sent++
				env.Send("bank", 1)
				env.After(100*time.Millisecond, deposit)
				each(env)
			}
			if env.Name == "alice" {
				deposit()
			}
			return c, nil
		},
		Invariant: func(running map[string]simtest.Node[int]) error {
			if bank, alice := running["bank"], running["alice"]; bank != nil && alice != nil && bank.(*counter).received > alice.(*counter).sent {
				return errors.New("the bank has more than was paid in")
			}
			return nil
		}}
}

func quiet(*simtest.Env[int]) {}

func ExampleTest_Search() {
	test := deposits(quiet)
	test.Faults, test.Seeds = nil, 100
	test.Out, _ = os.MkdirTemp("", "simtest")
	defer func() { _ = os.RemoveAll(test.Out) }()

	if f, found := errors.AsType[*simtest.Failure](test.Search(simtest.Example("ExampleTest_Search"))); found {
		_, what, _ := strings.Cut(f.Finding, ": ")
		fmt.Println(what)
	}
	// Output: the bank has more than was paid in
}

func TestFindings(t *testing.T) {
	runs := 0
	for want, each := range map[string]func(*simtest.Env[int]){
		"panic at":          func(*simtest.Env[int]) { panic("oh") },
		"not among Servers": func(env *simtest.Env[int]) { env.Send("nobody", 1) },
		"ended its process": func(*simtest.Env[int]) { os.Exit(3) },
		"differs, in":       func(env *simtest.Env[int]) { runs++; env.Log("%d", runs) },
		"hangs":             func(*simtest.Env[int]) { <-make(chan int) },
	} {
		t.Run(want, func(t *testing.T) {
			test := deposits(each)
			if test.Out = t.TempDir(); want == "hangs" {
				test.Timeout = time.Second
			}
			err := test.Search(t)
			if f, found := errors.AsType[*simtest.Failure](err); !found || f.Seed != 1 || !strings.Contains(f.Finding, want) {
				t.Fatalf("got %v", err)
			}
		})
	}
}

func TestAFailureIsSavedAndRepeated(t *testing.T) {
	test := deposits(func(env *simtest.Env[int]) { env.Log("<b>paid</b>") })
	test.Faults, test.Seeds, test.Out = []simtest.Fault{simtest.MessageFaults}, 100, t.TempDir()
	err := test.Search(t)
	f, found := errors.AsType[*simtest.Failure](err)
	if !found {
		t.Fatal(err)
	}
	page, err := os.ReadFile(f.Timeline)
	for _, want := range []string{">bank<", ">alice<", "&lt;b&gt;paid", "more than was paid in"} {
		if err != nil || !strings.Contains(string(page), want) {
			t.Errorf("the timeline lacks %q: %v", want, err)
		}
	}
	if want := fmt.Sprintf("SIMTEST_SEEDS=%d go test -count=1 -run '^%s$'", f.Seed, t.Name()); f.Repeat != want {
		t.Errorf("the command is %q", f.Repeat)
	}
	if err := test.Search(t); err == nil || !strings.Contains(err.Error(), "own subtest") {
		t.Errorf("a second search: %v", err)
	}
}

// fatal keeps the message of a test that is expected to fail.
type fatal struct {
	testing.TB
	text string
}

func (f *fatal) Fatal(args ...any) { f.text = fmt.Sprint(args...) }

func TestReplayRefusesPlansThatShowNothing(t *testing.T) {
	for name, c := range map[string][2]string{
		"late":    {"fault crash bank at 1h", "no longer tests"},
		"setting": {"option colour red", "setting colour"},
		"garbage": {"what", "line 3"},
	} {
		t.Run(name, func(t *testing.T) {
			file := filepath.Join(t.TempDir(), "a.plan")
			if err := os.WriteFile(file, []byte("lockstep plan 1\nnoise seed 1\n"+c[0]+"\nend\n"), 0o600); err != nil {
				t.Fatal(err)
			}
			tb := &fatal{TB: t}
			test := deposits(quiet)
			test.Out = t.TempDir()
			if test.Replay(tb, file); !strings.Contains(tb.text, c[1]) {
				t.Errorf("got %q, want %q", tb.text, c[1])
			}
		})
	}
}

func TestBadTestsAreRefused(t *testing.T) {
	for want, change := range map[string]func(*simtest.Test[int]){
		"list it among Servers": func(x *simtest.Test[int]) { x.Spares = []string{"alice"} },
		"but no Eventually":     func(x *simtest.Test[int]) { x.Tolerates = func([]string) bool { return true } },
		"keep one": func(x *simtest.Test[int]) {
			x.NewWorld = func() (w simtest.World[int]) { return w }
			x.DrawWorld = func(simtest.Settings) (w simtest.World[int]) { return w }
		},
		"neither Invariant":   func(x *simtest.Test[int]) { x.Invariant = nil },
		"names are unique":    func(x *simtest.Test[int]) { x.Clients = x.Servers },
		"unknown fault":       func(x *simtest.Test[int]) { x.Faults = []simtest.Fault{"flood"} },
		"move it from Faults": func(x *simtest.Test[int]) { x.Faults = []simtest.Fault{simtest.FailedSync} },
		"not for ExtraFaults": func(x *simtest.Test[int]) { x.ExtraFaults = []simtest.Fault{simtest.Crash} },
		"Init and Step":       func(x *simtest.Test[int]) { x.Model = &porcupine.Model{} },
		"write one seed":      func(*simtest.Test[int]) {},
	} {
		t.Run(want, func(t *testing.T) {
			t.Setenv("SIMTEST_SEEDS", "9..2")
			test := deposits(quiet)
			change(&test)
			if err := test.Search(t); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("got %v", err)
			}
		})
	}
}

// A world takes crypto/rand.Reader, which must not happen in this process.
func TestSweepBesideTLS(t *testing.T) {
	reader, done := rand.Reader, make(chan struct{})
	t.Run("group", func(t *testing.T) {
		t.Run("sweep", func(t *testing.T) {
			defer close(done)
			t.Parallel()
			deposits(quiet).Run(t)
		})
		t.Run("tls", func(t *testing.T) {
			t.Parallel()
			server := httptest.NewTLSServer(http.NotFoundHandler())
			defer server.Close()
			for range 500 {
				answer, err := server.Client().Get(server.URL)
				if err != nil || rand.Reader != reader {
					t.Fatalf("error %v, reader %T", err, rand.Reader)
				}
				_, _ = io.Copy(io.Discard, answer.Body)
				_ = answer.Body.Close()
				server.Client().CloseIdleConnections()
				select {
				case <-done:
					return
				default:
				}
			}
		})
	})
}
