package admincmd

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"lockstep/cmd/lockstep/internal/remoting"
	"lockstep/cmd/lockstep/internal/survey"
	"lockstep/node/wire"
)

// scope selects the broker groups that a command works on.
type scope struct {
	*tool
	only     []string
	cluster  string
	surveyed *survey.Cluster
}

// master is a broker group's master as the name servers list it.
type master struct {
	client               *remoting.Client
	cluster, group, addr string
}

func (s *scope) flags(c *cobra.Command) *cobra.Command {
	c.PersistentFlags().StringSliceVar(&s.only, "broker-group", nil, "work only on this broker `GROUP`; may be repeated (default all)")
	c.PersistentFlags().StringVar(&s.cluster, "cluster", "", "work only on the broker groups of this `CLUSTER` (default all)")
	return c
}

// selected returns the groups in scope, with or without a master.
func (s *scope) selected(c *survey.Cluster) (list []master, err error) {
	if err := c.Unanswered(); err != nil {
		return nil, err
	}
	for _, g := range c.Groups {
		if s.selects(g) {
			list = append(list, s.masterOf(c, g))
		}
	}
	if s.cluster != "" && len(list) < max(len(s.only), 1) {
		return nil, fmt.Errorf("cluster %q has no such broker group; the clusters are %s", s.cluster, clustersOf(c.Groups))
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

func (s *scope) selects(g *survey.Group) bool {
	return (s.cluster == "" || s.cluster == g.Cluster) && (len(s.only) == 0 || slices.Contains(s.only, g.Name))
}

func (t *tool) masterOf(c *survey.Cluster, g *survey.Group) master {
	return master{client: &t.Client, cluster: g.Cluster, group: g.Name, addr: c.Route(g)}
}

// groups lists the surveyed groups that are in scope.
func (s *scope) groups() []*survey.Group {
	return slices.DeleteFunc(slices.Clone(s.surveyed.Groups), func(g *survey.Group) bool { return !s.selects(g) })
}

// clustersOf names each cluster with its groups.
func clustersOf(groups []*survey.Group) string {
	members := map[string][]string{}
	for _, g := range groups {
		members[g.Cluster] = append(members[g.Cluster], g.Name)
	}
	var list []string
	for _, cluster := range slices.Sorted(maps.Keys(members)) {
		list = append(list, cluster+" ("+strings.Join(members[cluster], ", ")+")")
	}
	return strings.Join(list, ", ")
}

func spansClusters(groups []*survey.Group) bool {
	return slices.ContainsFunc(groups, func(g *survey.Group) bool { return g.Cluster != groups[0].Cluster })
}

// takeSurvey surveys the cluster. It also notes the controllers, so that audit records are kept without --controller.
func (t *tool) takeSurvey() (*survey.Cluster, error) {
	if len(t.Namesrvs()) == 0 {
		return nil, remoting.ErrNoNamesrv
	}
	c := survey.Take(&t.Client, nil)
	if t.Controller == "" {
		for _, x := range c.Controllers {
			t.Controller += x.Addr + ";"
		}
	}
	return c, c.Unanswered()
}

// survey returns the master of each group in scope, in the order of scope.groups. A missing master has no address.
func (s *scope) survey() (list []master, err error) {
	s.surveyed, err = s.takeSurvey()
	if err != nil {
		return nil, err
	}
	return s.selected(s.surveyed)
}

// unusable adds the remedies to the reason why a group is in a command's way.
func (s *scope) unusable(g *survey.Group, reason error) error {
	remedy := "run lockstep admin doctor"
	if len(s.only) == 0 {
		remedy += ", or name the other groups with --broker-group"
	}
	if spansClusters(s.groups()) {
		remedy += "; it belongs to " + g.Cluster + ", and --cluster selects one cluster"
	}
	if g.Stopped() {
		remedy += ". " + survey.RetirementAdvice(s.surveyed.UniqueName(g))
	}
	return fmt.Errorf("%w: %s", reason, remedy)
}

// masters finds the masters for a command that reads. It fails if a group in scope has no master, so that no result
// is silently partial. A stopped group of which only the name is known gets a warning instead.
func (s *scope) masters(cmd *cobra.Command) (list []master, err error) {
	all, err := s.survey()
	if err != nil {
		return nil, err
	}
	someRun := slices.ContainsFunc(all, func(m master) bool { return m.addr != "" })
	for i, g := range s.groups() {
		switch {
		case all[i].addr != "":
			list = append(list, all[i])
		case someRun && len(g.Brokers) == 0 && len(s.only) == 0:
			say(cmd, "warning: broker group "+g.Name+" is stopped, and is missing from the result")
		default:
			return nil, s.unusable(g, fmt.Errorf("broker group %s has no master", g.Name))
		}
	}
	return list, nil
}

// writableMasters finds the masters for a command that changes something. It fails unless all groups in scope are
// writable, and tells the user which clusters the command reaches.
func (s *scope) writableMasters(cmd *cobra.Command) ([]master, error) {
	list, err := s.survey()
	if err != nil {
		return nil, err
	}
	groups := s.groups()
	for i, g := range groups {
		// A single master refuses for itself, and leaves no partial change.
		err := s.surveyed.CheckWritable(g)
		if err != nil && (len(list) > 1 || list[i].addr == "") {
			return nil, fmt.Errorf("nothing was changed: %w", s.unusable(g, err))
		}
	}
	switch {
	case spansClusters(groups):
		say(cmd, "This command changes several clusters: "+clustersOf(groups)+". --cluster limits it to one.")
	case spansClusters(s.surveyed.Groups):
		say(cmd, "This command changes only the cluster "+clustersOf(groups)+".")
	}
	if len(s.only) == 0 && !s.surveyed.KnowsStoppedGroups() {
		say(cmd, "This command reaches "+clustersOf(groups)+". "+survey.MissedGroups)
	}
	return list, nil
}

// say prints a line beside a command's result.
func say(cmd *cobra.Command, text string) { cmd.PrintErrln(printable(text)) }

// action is a command's work on the masters in scope.
type action func(cmd *cobra.Command, args []string, masters []master) error

// run adapts an action that only reads to a command.
func (s *scope) run(f action) func(*cobra.Command, []string) error {
	return func(cmd *cobra.Command, args []string) error {
		s.OnlyShows(cmd.ErrOrStderr())
		return onMasters(s.masters, f)(cmd, args)
	}
}

// change adapts an action that changes something to a command.
func (s *scope) change(f action) func(*cobra.Command, []string) error {
	return onMasters(s.writableMasters, f)
}

func onMasters(find func(*cobra.Command) ([]master, error), f action) func(*cobra.Command, []string) error {
	return func(cmd *cobra.Command, args []string) error {
		if slices.Contains(args, "") {
			return remoting.UsageError("a name is empty; usage: " + cmd.UseLine())
		}
		if flag := cmd.Flag("cluster"); flag.Changed && flag.Value.String() == "" {
			return remoting.UsageError("--cluster is empty: give a name, or omit the flag for all clusters")
		}
		masters, err := find(cmd)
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

// peer returns a connection for many requests. The caller closes it.
func (m master) peer() *remoting.Peer { return m.client.Peer(m.group+" at "+m.addr, m.addr) }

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
		err = change(m)
		if err != nil {
			break
		}
		done = append(done, applied{m.group, result})
		text.row(m.group, result)
	}
	if len(done) == 0 {
		return err
	}
	if err != nil {
		err = fmt.Errorf("%w; the change holds only on the listed groups: repeat the command", err)
	}
	return errors.Join(err, show(cmd, s.tool, done, text))
}
