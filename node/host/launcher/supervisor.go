package launcher

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"lockstep/internal/program"
	"lockstep/node"
	"lockstep/node/host"
)

// Options say how Supervise runs a cluster.
type Options struct {
	Bin     string              // the lockstep binary
	Set     map[string][]string // KEY=VALUE overrides by kind of daemon
	Restart bool                // start nodes that died again
	Wait    time.Duration       // how long the cluster may take to accept writes
	Out     io.Writer           // progress and deaths
	Usable  func([]*Child)      // called once, when every group takes writes

	BrokerName  func(addr string) string // asks a broker for its name; may be nil, or return ""
	Control     *Control                 // may be nil
	RestartHint func(node string) string // the command that asks Control for a restart; may be nil
}

// ErrCannotStart marks a node that refused its configuration or store while the cluster started.
var ErrCannotStart = errors.New("cannot start")

// Supervise runs the nodes of a plan until this process gets SIGINT or SIGTERM.
func Supervise(p *Plan, o Options) error {
	s := &supervisor{Options: o, plan: p, ended: make(chan exit, len(p.Nodes)), again: make(chan *Child, len(p.Nodes)), clock: host.BootClock()}
	return s.run()
}

// supervisor runs the processes of a local cluster.
type supervisor struct {
	Options
	plan     *Plan
	children []*Child
	ended    chan exit
	again    chan *Child // to be started again
	clock    host.Clock
	usable   bool             // it has taken writes
	first    host.FirstSignal // asked to stop; zero when something else did
}

// say reports progress.
func (s *supervisor) say(format string, args ...any) {
	_, _ = fmt.Fprintf(s.Out, format, args...) // nobody may be reading
}

// LockDir keeps a second cluster from the directory.
func LockDir(dir string) (*os.File, error) {
	path := filepath.Join(dir, "up.lock")
	f, err := os.OpenFile(path, os.O_CREATE|os.O_RDWR, 0o640)
	if err != nil {
		return nil, fmt.Errorf("lock %s: %w", dir, err)
	}
	if err := syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); err != nil {
		_ = f.Close() // nothing was written to it
		return nil, fmt.Errorf("%s is in use by another lockstep up: stop that one, or give another --data directory", dir)
	}
	return f, nil
}

// run starts everything, waits until it is usable and then for a signal.
func (s *supervisor) run() error {
	signals := make(chan os.Signal, 2)
	signal.Notify(signals, syscall.SIGTERM, syscall.SIGINT)
	defer signal.Stop(signals)
	s.say("starting %d processes, data in %s\n", len(s.plan.Nodes), s.plan.Dir)
	for _, n := range s.plan.Nodes {
		c := &Child{Node: n, ended: true}
		if err := c.start(s.plan, &s.Options, s.ended); err != nil {
			return errors.Join(err, s.stop(signals))
		}
		s.children = append(s.children, c)
	}
	ctx, cancel := context.WithTimeout(context.Background(), s.Wait)
	defer cancel()
	usable := make(chan error, 1)
	go func() { usable <- s.awaitUsable(ctx, s.checks()) }()
	for {
		select {
		case err := <-usable:
			if err == nil {
				err = s.plan.Pin()
			}
			if err != nil {
				return errors.Join(err, s.stop(signals))
			}
			s.usable = true
			s.Usable(s.children)
		case e := <-s.ended:
			if err := s.died(e); err != nil {
				cancel()
				return errors.Join(err, s.stop(signals))
			}
		case c := <-s.again:
			if err := s.revive(c); err != nil {
				return errors.Join(err, s.stop(signals))
			}
		case r := <-s.Control.requests():
			s.serve(r)
		case sig := <-signals:
			cancel()
			s.first = host.FirstSignal{Signal: sig, At: s.clock().Mono}
			s.say("\nstopping (%s)\n", sig)
			return s.stop(signals)
		}
	}
}

// revive starts a child unless it runs.
func (s *supervisor) revive(c *Child) error {
	if !c.ended {
		return nil
	}
	err := c.start(s.plan, &s.Options, s.ended)
	if err == nil {
		s.say("%s runs again, pid %d\n", c.Title(), c.PID())
	}
	return err
}

// restartPause is the time before a node that died is started again.
const restartPause = time.Second

// died reports a node's end. It is an error while the cluster starts and the node's
// configuration, store or port was refused: it would never be usable.
func (s *supervisor) died(e exit) error {
	e.ended = true
	s.say("%s\n", e.describe(s.plan))
	code := e.process.ExitCode()
	portTaken := code == node.ExitFailed && strings.Contains(LastLine(e.LogPath(s.plan)), "listen for ")
	if (code == node.ExitRefused || portTaken) && !s.usable {
		return fmt.Errorf("%s %w; its log is %s", e.Name, ErrCannotStart, e.LogPath(s.plan))
	}
	if e.again {
		return s.revive(e.Child)
	}
	if s.Restart && code != node.ExitRefused && code != node.ExitSuspect {
		time.AfterFunc(restartPause, func() { s.again <- e.Child })
		return nil
	}
	again := program.Call("lockstep")
	for _, a := range e.args(s.plan, &s.Options) {
		again += " " + program.Quoted(a)
	}
	s.say("  start it again with: %s\n", again)
	if s.RestartHint != nil {
		s.say("  or here, with: %s\n", s.RestartHint(e.Title()))
	}
	return nil
}

// probePause is the time between two looks at the nodes.
const probePause = 200 * time.Millisecond

// waitNotice is the time between two lines about a slow start.
const waitNotice = 10 * time.Second

// check is one thing to wait for.
type check struct {
	what   func() string
	reason func(ctx context.Context) string // "" when it holds
	last   string
}

// checks are what makes the cluster usable: every node is ready, and one broker
// of each group takes writes.
func (s *supervisor) checks() []*check {
	var out []*check
	groups := map[string][]*Child{}
	for _, c := range s.children {
		out = append(out, &check{what: func() string { return c.Title() + " is ready" }, reason: func(ctx context.Context) string {
			why := Probe(ctx, c.Admin, "/readyz")
			if why == "" {
				c.identify(&s.Options)
			}
			return why
		}})
		if c.Kind == "broker" {
			groups[c.Group] = append(groups[c.Group], c)
		}
	}
	for _, c := range s.children {
		members := groups[c.Group]
		if c.Kind != "broker" || members[0] != c {
			continue
		}
		out = append(out, &check{what: func() string { return c.Group + " takes writes" }, reason: func(ctx context.Context) string {
			var reasons []string
			for _, m := range members {
				r := Probe(ctx, m.Admin, "/writable")
				if r == "" {
					return ""
				}
				reasons = append(reasons, m.Title()+": "+r)
			}
			return strings.Join(reasons, " | ")
		}})
	}
	return out
}

// awaitUsable returns when all checks hold; it prints each as it does.
func (s *supervisor) awaitUsable(ctx context.Context, open []*check) error {
	tick := time.NewTicker(probePause)
	defer tick.Stop()
	notice := time.NewTicker(waitNotice)
	defer notice.Stop()
	for {
		open = slices.DeleteFunc(open, func(c *check) bool {
			c.last = c.reason(ctx)
			if c.last == "" {
				s.say("  %s\n", c.what())
			}
			return c.last == ""
		})
		if len(open) == 0 {
			return nil
		}
		select {
		case <-tick.C:
		case <-notice.C:
			s.say("  waiting until %s (%s)\n", open[0].what(), open[0].last)
		case <-ctx.Done():
			var errs []error
			for _, c := range open {
				errs = append(errs, fmt.Errorf("not within %v: %s (%s)", s.Wait, c.what(), c.last))
			}
			return errors.Join(errs...)
		}
	}
}

// stopTime is what each kind of node gets to end after SIGTERM.
const stopTime = 20 * time.Second

// stop ends the brokers first, which need controllers to hand over, then the
// rest. A second signal kills.
func (s *supervisor) stop(signals <-chan os.Signal) error {
	brokers := func(c *Child) bool { return c.Kind == "broker" }
	return errors.Join(s.stopSome(signals, brokers), s.stopSome(signals, func(c *Child) bool { return !brokers(c) }))
}

func (s *supervisor) stopSome(signals <-chan os.Signal, which func(*Child) bool) error {
	left := 0
	all := func(sig syscall.Signal) {
		for _, c := range s.children {
			if which(c) && !c.ended {
				c.signal(sig)
			}
		}
	}
	for _, c := range s.children {
		if which(c) && !c.ended {
			left++
		}
	}
	all(syscall.SIGTERM)
	limit := time.NewTimer(stopTime)
	defer limit.Stop()
	var errs []error
	for left > 0 {
		select {
		case e := <-s.ended:
			e.ended = true
			if which(e.Child) {
				left--
			}
			if e.err != nil && !e.killedBy(syscall.SIGTERM) { // ours, to one that was only beginning
				errs = append(errs, errors.New(e.describe(s.plan)))
			}
		case sig := <-signals:
			if !s.first.Echo(sig, s.clock().Mono) {
				all(syscall.SIGKILL)
			}
		case <-limit.C:
			errs = append(errs, fmt.Errorf("killing what has not stopped after %v", stopTime))
			all(syscall.SIGKILL)
		}
	}
	return errors.Join(errs...)
}
