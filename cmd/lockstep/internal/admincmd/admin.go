package admincmd

import (
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"lockstep/cmd/internal/helpgroup"
	"lockstep/cmd/lockstep/internal/remoting"
)

// tool holds the flags that all subcommands share.
type tool struct {
	remoting.Client
	json bool
}

var subcommands []func(*tool) *cobra.Command

// register adds a subcommand.
func register(build func(*tool) *cobra.Command) { subcommands = append(subcommands, build) }

// New returns the admin command.
func New() *cobra.Command { return newAdmin(&tool{}) }

func newAdmin(t *tool) *cobra.Command {
	c := parent("admin", "Inspect and change a running cluster")
	t.Flags(c.PersistentFlags(), 5*time.Second)
	t.ControllerFlag(c.PersistentFlags())
	t.ProxyFlag(c.PersistentFlags())
	c.PersistentFlags().BoolVar(&t.json, "json", false, "print JSON instead of tables")
	c.PersistentPreRunE = func(*cobra.Command, []string) error {
		if t.Timeout <= 0 {
			return fmt.Errorf("--timeout %v: give a positive duration, such as 5s", t.Timeout)
		}
		t.WaitOnce()
		return nil
	}
	for _, build := range subcommands {
		c.AddCommand(build(t))
	}
	helpgroup.Add(c, "Check the cluster", "doctor", "probe", "ok-to-stop", "audit")
	helpgroup.Add(c, "Topics, consumers and messages", "topic", "group", "offset", "message", "dlq")
	helpgroup.Add(c, "Planned changes", "switch", "replica", "controller", "backup", "migrate", "sync", "broker-group")
	helpgroup.Add(c, "Recovery that can lose data", "elect", "restore", "skip-damaged")
	return c
}

// parent returns a command that only holds subcommands, and refuses unknown ones.
func parent(use, short string, children ...*cobra.Command) *cobra.Command {
	c := &cobra.Command{Use: use, Short: short, Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() }}
	c.AddCommand(children...)
	return c
}
