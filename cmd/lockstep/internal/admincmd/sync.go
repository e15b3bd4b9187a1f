package admincmd

import (
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"lockstep/cmd/lockstep/internal/compare"
	"lockstep/cmd/lockstep/internal/remoting"
)

func init() { register(newSync) }

type groupSync struct {
	*tool
	consent  consent
	accepted compare.Accepted
	from, to string

	replicasKeep []time.Duration // the fileReservedTime of each replica of the target
}

func newSync(t *tool) *cobra.Command {
	s := &groupSync{tool: t}
	c := &cobra.Command{Use: "sync --from GROUP --to GROUP", Args: cobra.NoArgs, RunE: s.run}
	c.Short = "Give one broker group the consumer groups, rules and run-time settings of another"
	c.Long = c.Short + `.
It shows the changes, and applies them with --accept-loss and --reason. Rules are all that
it deletes. Users are only listed, because no broker reveals a secret. See docs/operate/groups.md.`
	c.Flags().StringVar(&s.from, "from", "", "the broker `GROUP` that is right")
	c.Flags().StringVar(&s.to, "to", "", "the broker `GROUP` to change")
	s.consent.flags(c)
	acceptFlag(c, &s.accepted)
	return c
}

func (s *groupSync) run(cmd *cobra.Command, _ []string) error {
	if s.from == "" || s.to == "" || s.from == s.to {
		return remoting.UsageError("give two different broker groups as --from and --to: lockstep admin doctor lists them")
	}
	if err := s.accepted.Check(); err != nil {
		return err
	}
	plan, target, err := s.plan(cmd)
	if err != nil {
		return err
	}
	if err := show(cmd, s.tool, plan, s.table(plan)); err != nil || len(plan.Changes) == 0 {
		return err
	}
	if err := s.consent.confirm(cmd, s.tool, "sync", s.to, plan.Risk(s.replicasKeep)); err != nil {
		return err
	}
	peer := target.peer()
	defer peer.Close()
	for i, request := range plan.Requests {
		if _, err := peer.Call(request); err != nil {
			return fmt.Errorf("%w; %d of %d requests were made, and the command can be repeated", err, i, len(plan.Requests))
		}
	}
	say(cmd, "The changes were made on "+s.to+".")
	return nil
}

func (s *groupSync) plan(cmd *cobra.Command) (plan *compare.Sync, target master, err error) {
	both := &scope{tool: s.tool, only: []string{s.from, s.to}}
	masters, err := both.masters(cmd)
	if err != nil {
		return nil, target, err
	}
	if spansClusters(both.groups()) {
		say(cmd, "warning: the groups belong to different clusters: "+clustersOf(both.groups()))
	}
	for _, g := range both.groups() {
		for _, b := range g.Brokers {
			if g.Name == s.to && b.Retention != nil {
				s.replicasKeep = append(s.replicasKeep, time.Duration(b.Retention.Reserved)*time.Millisecond)
			}
		}
	}
	salt, states := compare.SaltFor(&s.Client), map[string]*compare.State{}
	for _, m := range masters {
		state, err := m.state(salt)
		if err != nil {
			return nil, target, err
		}
		for _, unseen := range state.Unseen() {
			say(cmd, "warning: "+unseen)
		}
		if m.group == s.to {
			target = m
		}
		states[m.group] = state
	}
	if states[s.to].Java {
		return nil, target, errors.New(s.to + " runs RocketMQ, whose slaves would miss the changes: use lockstep admin migrate copy, or mqadmin")
	}
	return compare.PlanSync(states[s.from], states[s.to], s.accepted), target, nil
}

func (s *groupSync) table(plan *compare.Sync) *table {
	text := &table{}
	if len(plan.Changes) > 0 {
		text.row("CHANGE ON "+s.to, "NAME", "NOW")
		for _, step := range plan.Changes {
			text.row(step.Action, step.ID(), step.Detail)
		}
		text.blank()
	}
	for _, step := range plan.Manual {
		text.row("Left to you: " + step.String())
		text.row("   Next: " + step.Action + ".")
	}
	text.row(fmt.Sprintf("%d to change, %d left to you.", len(plan.Changes), len(plan.Manual)))
	return text
}
