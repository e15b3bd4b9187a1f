package admincmd

import (
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"lockstep/cmd/lockstep/internal/remoting"
	"lockstep/cmd/lockstep/internal/survey"
	"lockstep/node/wire"
)

// scope selects the broker groups that a command works on.
type scope struct {
	*tool
	only []string
}

// master is a broker group's master as the name servers list it.
type master struct {
	client      *remoting.Client
	group, addr string
}

func (s *scope) flags(c *cobra.Command) *cobra.Command {
	c.PersistentFlags().StringSliceVar(&s.only, "broker-group", nil, "work only on this broker `GROUP`; may be repeated (default all)")
	return c
}

// selected returns the groups in scope, with or without a master.
func (s *scope) selected(c *survey.Cluster) (list []master, err error) {
	if err := c.Unanswered(); err != nil {
		return nil, err
	}
	for _, g := range c.Groups {
		if len(s.only) == 0 || slices.Contains(s.only, g.Name) {
			list = append(list, master{&s.Client, g.Name, c.Route(g)})
		}
	}
	for _, name := range s.only {
		if !slices.ContainsFunc(list, func(m master) bool { return m.group == name }) {
			return nil, fmt.Errorf("no broker group %q: lockstep admin doctor lists the groups", name)
		}
	}
	if len(list) == 0 {
		return nil, errors.New("no broker has registered with the name servers: check the brokers' namesrvAddr and /readyz")
	}
	return list, nil
}

// masters fails if a group in scope has no master, so that no result is silently partial.
func (s *scope) masters() ([]master, error) {
	if len(s.Namesrvs()) == 0 {
		return nil, remoting.ErrNoNamesrv
	}
	cluster := survey.Take(&s.Client, nil)
	if s.Controller == "" { // so that audit records are kept without the flag
		for _, x := range cluster.Controllers {
			s.Controller += x.Addr + ";"
		}
	}
	list, err := s.selected(cluster)
	for _, m := range list {
		if m.addr == "" {
			return nil, fmt.Errorf("broker group %s has no master: run lockstep admin doctor, or name the other groups with --broker-group", m.group)
		}
	}
	return list, err
}

// run adapts a function of the masters to a command.
func (s *scope) run(f func(cmd *cobra.Command, args []string, masters []master) error) func(*cobra.Command, []string) error {
	return func(cmd *cobra.Command, args []string) error {
		if slices.Contains(args, "") {
			return remoting.UsageError("a name is empty; usage: " + cmd.UseLine())
		}
		masters, err := s.masters()
		if err != nil {
			return err
		}
		return f(cmd, args, masters)
	}
}

func (m master) call(request wire.Frame) (wire.Frame, error) {
	f, err := m.client.Call(m.addr, request)
	if err != nil {
		err = fmt.Errorf("%s at %s: %w", m.group, m.addr, err)
	}
	return f, err
}

// applied is the result of a change on one broker group.
type applied struct {
	Group  string `json:"brokerGroup"`
	Result string `json:"result"`
}

// apply makes a change on each master in turn, and shows how far it came.
func (s *scope) apply(cmd *cobra.Command, masters []master, result string, change func(master) error) (err error) {
	var done []applied
	text := newTable("BROKER GROUP", "RESULT")
	for _, m := range masters {
		if err = change(m); err != nil {
			break
		}
		done = append(done, applied{m.group, result})
		text.row(m.group, result)
	}
	if len(done) == 0 {
		return err
	}
	return errors.Join(err, show(cmd, s.tool, done, text))
}
