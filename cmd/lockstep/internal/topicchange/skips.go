package topicchange

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"

	"lockstep/cmd/lockstep/internal/remoting"
	"lockstep/node/wire"
)

// skips are the steps of an extension that have failed without ending the command.
type skips struct {
	groups map[string]bool // the consumer groups that they were for
	first  error
}

func (s *skips) add(group string, err error) {
	if s.groups == nil {
		s.groups = map[string]bool{}
	}
	if group != "" {
		s.groups[group] = true
	}
	s.first = cmp.Or(s.first, err)
}

// tolerate returns a failure that must end the command, and notes any other. The consumer group may be "".
// A new topic stays closed only if repeating the command can help, which it cannot without a right, or with a table
// that is full or keeps changing.
func (e *extension) tolerate(err error, group string) error {
	lasting := remoting.Denied(err) || remoting.HasCode(err, wire.CodeSystemBusy) || errors.Is(err, remoting.ErrIncomplete)
	if err != nil && (e.holds || lasting) {
		e.skips.add(group, err)
		return nil
	}
	return err
}

// write sends one request for each of some consumer groups with a pipeline of the master, and lists those whose request has succeeded.
func (e *extension) write(send func([]wire.Frame) ([]remoting.Answer, error), groups []string, requests []wire.Frame) (done []string, err error) {
	answers, err := send(requests)
	for i, a := range answers {
		if a.Err == nil {
			done = append(done, groups[i])
		} else if err := e.tolerate(a.Err, groups[i]); err != nil {
			return done, fmt.Errorf("consumer group %s: %w", groups[i], err)
		}
	}
	return done, err
}

func (c *Change) reportSkips(e *extension) {
	if e.skips.first == nil {
		return
	}
	who := cmp.Or(Summary(slices.Sorted(maps.Keys(e.skips.groups))), "all")
	remedy := "Remove the cause, and repeat the command"
	if remoting.Denied(e.skips.first) {
		remedy = "A super user can repeat the command"
	}
	c.Say(fmt.Sprintf("warning: %s may lack the settings or start offsets of these consumer groups: %s (%v). %s before stopped consumers start again.",
		e.Name, who, e.skips.first, remedy))
}
