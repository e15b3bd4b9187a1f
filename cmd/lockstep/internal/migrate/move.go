package migrate

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"lockstep/cmd/lockstep/internal/compare"
	"lockstep/cmd/lockstep/internal/remoting"
	"lockstep/cmd/lockstep/internal/topicchange"
)

// Options say what to move.
type Options struct {
	From, To  string        // broker groups
	Topics    []string      // those to copy and switch; none means all
	Ordered   []string      // topics whose keys must keep their order
	Leave     []string      // names of findings that the operator accepts
	RoutePoll time.Duration // the longest time for which a client keeps a route
	Horizon   time.Duration // a timer that is due later does not drain by itself
	Wait      time.Duration // bounds each step
}

// Move performs the steps.
type Move struct {
	Options
	Warn      func(text string) // may be nil
	warned    map[string]bool   // the further groups that do not show this user their backlogs
	world     world
	namesrvs  *nameServers
	from, to  *brokerGroup
	done      func(change string) // reports a change
	waiting   func(reason string)
	timers    timerScan
	horizon   time.Time // for RocketMQ's timers; it stands still, so that a steady series of them ends
	progress  progress
	salt      compare.Salt
	written   map[topicOn]int64 // the ends of the guarded topics at the latest look
	probesEnd map[topicOn]int64 // see skipProbes
	left      waivers           // Options.Leave, as the latest full look has resolved it
}

// New returns a move. It calls done after each change, and waiting for as long as it waits.
func New(client *remoting.Client, o Options, done, waiting func(string)) *Move {
	return newMove(realWorld{client}, o, done, waiting)
}

func newMove(w world, o Options, done, waiting func(string)) *Move {
	namesrvs := &nameServers{world: w, conns: map[string]conn{}}
	return &Move{
		Options: o, world: w, namesrvs: namesrvs, done: done, waiting: waiting, progress: progress{},
		salt: compare.NewSalt(), warned: map[string]bool{}, written: map[topicOn]int64{}, probesEnd: map[topicOn]int64{},
		from: &brokerGroup{world: w, namesrvs: namesrvs, name: o.From},
		to:   &brokerGroup{world: w, namesrvs: namesrvs, name: o.To},
	}
}

// Close closes the connections.
func (m *Move) Close() {
	m.from.close()
	m.to.close()
	m.namesrvs.close()
}

// quietTime is how long nothing may happen before every client is taken to have the current route.
func (o *Options) quietTime() time.Duration { return 2 * o.RoutePoll }

func (o *Options) selected(topic string) bool {
	return len(o.Topics) == 0 || slices.Contains(o.Topics, topic)
}

// refusedError is a failure that waiting does not cure.
type refusedError struct{ error }

func (e refusedError) Unwrap() error { return e.error }

// repeat calls look until it names no obstacle. Errors count as obstacles, because a broker may be restarting.
func (m *Move) repeat(look func() (obstacle string, err error)) error {
	pause := min(m.RoutePoll/4, 2*time.Second)
	for end := m.world.now().Add(m.Wait); ; m.world.sleep(pause) {
		obstacle, err := look()
		if _, refused := errors.AsType[refusedError](err); refused {
			return err
		}
		if err != nil {
			obstacle = err.Error()
		}
		if obstacle == "" {
			return nil
		}
		if !m.world.now().Before(end) {
			return fmt.Errorf("not finished within --wait %v: %s; repeat the command to go on", m.Wait, obstacle)
		}
		m.waiting(obstacle)
	}
}

// summary shortens a list to a line.
func summary(list []string) string { return topicchange.Summary(list) }

// stillness measures for how long an observation has been the same. A look takes time, so only the
// time from the end of the first look to the start of the latest counts.
type stillness struct {
	seen  string
	since time.Time
}

func (s *stillness) observe(l *look, seen string) time.Duration {
	if s.since.IsZero() || seen != s.seen {
		s.seen, s.since = seen, l.ended
	}
	return max(0, l.began.Sub(s.since))
}
