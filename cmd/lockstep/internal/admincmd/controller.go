package admincmd

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"lockstep/node/wire"
)

func init() {
	register(func(t *tool) *cobra.Command {
		list := &cobra.Command{Use: "list", Short: "Show the controllers, their roles and run-time settings", Args: cobra.NoArgs,
			RunE: func(cmd *cobra.Command, _ []string) error {
				t.OnlyShows(cmd.ErrOrStderr())
				return listControllers(cmd, t)
			}}
		return parent("controller", "List, add, remove or recover controllers",
			list, newControllerAdd(t), newControllerRemove(t), newTransferLeader(t), newRecover(t))
	})
}

func listControllers(cmd *cobra.Command, t *tool) error {
	status, err := readControllers[wire.ControllerStatus](t, wire.ReqControllerStatus)
	if err != nil {
		return err
	}
	return showControllers(cmd, t, &status)
}

func showControllers(cmd *cobra.Command, t *tool, s *wire.ControllerStatus) error {
	text := newTable(fmt.Sprintf("%s, at log index %d and feature level %d: %s", s.Self.ID, s.Applied, s.Level, s.Detail))
	text.row("ID", "ROLE", "REACHABLE", "ADDRESS", "RAFT ADDRESS")
	for _, m := range s.Members {
		text.row(m.ID, string(m.Role), strconv.FormatBool(m.Reachable), m.Address, m.RaftAddress)
	}
	for _, line := range s.Settings {
		text.row("set at run time: " + line)
	}
	return show(cmd, t, s, text)
}

// awaitRole waits until the controller at addr has one of the roles, and shows its view.
func awaitRole(cmd *cobra.Command, t *tool, limit time.Duration, addr string, roles ...wire.ControllerRole) error {
	var s wire.ControllerStatus
	hasRole := func() (err error) {
		s, err = readNode[wire.ControllerStatus](t, addr, wire.ReqControllerStatus)
		if err == nil && !slices.Contains(roles, s.Self.Role) {
			err = fmt.Errorf("%s is no %s yet: %s", s.Self.ID, roles[0], s.Detail)
		}
		return err
	}
	if err := awaitSuccess(cmd, limit, hasRole); err != nil {
		return err
	}
	return showControllers(cmd, t, &s)
}

func newControllerAdd(t *tool) *cobra.Command {
	var k consent
	var wait time.Duration
	c := &cobra.Command{Use: "add ADDR", Short: "Add a running, empty controller", Args: cobra.ExactArgs(1)}
	c.Long = `Add the controller whose address for brokers is ADDR. Start it first, with an empty store and
with itself and the running controllers in controllerDLegerPeers. It votes once it has caught up.`
	c.RunE = func(cmd *cobra.Command, args []string) error {
		cluster, err := readControllers[wire.ControllerStatus](t, wire.ReqControllerStatus)
		if err != nil {
			return err
		}
		s, err := readNode[wire.ControllerStatus](t, args[0], wire.ReqControllerStatus)
		if err != nil {
			return fmt.Errorf("start the new controller first, and give its address for brokers: %w", err)
		}
		if s.Cluster != "" && !slices.ContainsFunc(cluster.Members, func(m wire.ControllerMember) bool { return m.Store == s.Self.Store }) {
			return fmt.Errorf("%s holds the state of cluster %s: stop it, empty its controllerStorePath, "+
				"and start it with the running controllers in controllerDLegerPeers", s.Self.ID, s.Cluster)
		}
		h := wire.ControllerAction{ID: s.Self.ID, Address: s.Self.Address, RaftAddress: s.Self.RaftAddress, Store: s.Self.Store, Consent: k.header()}
		if _, err := t.askLeader(wire.NewRequest(wire.ReqAddController, 0, h, nil)); err != nil {
			return err
		}
		return awaitRole(cmd, t, wait, args[0], wire.ControllerVoter, wire.ControllerLeader)
	}
	k.reasonFlag(c)
	c.Flags().DurationVar(&wait, "wait", time.Minute, "how long to wait for it to catch up")
	return c
}

func newControllerRemove(t *tool) *cobra.Command {
	var k consent
	c := &cobra.Command{Use: "remove ID", Short: "Remove a controller, unless the rest would have no quorum", Args: cobra.ExactArgs(1)}
	c.RunE = func(cmd *cobra.Command, args []string) error {
		before, err := readControllers[wire.ControllerStatus](t, wire.ReqControllerStatus)
		if err != nil {
			return err
		}
		for _, m := range before.Members { // --controller may name only the one that leaves
			if m.Reachable && m.ID != args[0] {
				t.Controller = m.Address + ";" + t.Controller
			}
		}
		if _, err := t.askLeader(wire.NewRequest(wire.ReqRemoveController, 0, wire.ControllerAction{ID: args[0], Consent: k.header()}, nil)); err != nil {
			return err
		}
		return listControllers(cmd, t)
	}
	k.reasonFlag(c)
	return c
}

func newTransferLeader(t *tool) *cobra.Command {
	var h wire.ControllerAction
	c := &cobra.Command{Use: "transfer-leader [--to ID]", Short: "Move the controllers' leadership", Args: cobra.NoArgs}
	c.RunE = func(cmd *cobra.Command, _ []string) error {
		f, err := t.askLeader(wire.NewRequest(wire.ReqTransferLeader, 0, h, nil))
		if err != nil {
			return err
		}
		if err := f.Header(&h); err != nil {
			return err
		}
		var meta wire.ControllerMetadata
		tookOver := func() (err error) {
			meta, err = t.Leader()
			if err == nil && meta.LeaderID != h.ID {
				err = fmt.Errorf("%s did not take over and %s leads: try again", h.ID, meta.LeaderID)
			}
			return err
		}
		if err := awaitSuccess(cmd, t.Timeout, tookOver); err != nil {
			return err
		}
		return awaitRole(cmd, t, t.Timeout, meta.LeaderAddress, wire.ControllerLeader)
	}
	c.Flags().StringVar(&h.ID, "to", "", "`ID` of the new leader, such as n1")
	return c
}
