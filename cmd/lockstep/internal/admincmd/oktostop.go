package admincmd

import (
	"errors"
	"strings"

	"github.com/spf13/cobra"

	"lockstep/cmd/lockstep/internal/survey"
)

func init() { register(newOKToStop) }

type stopVerdict struct {
	OK         bool             `json:"ok"`
	Objections []string         `json:"objections"`
	Notices    []survey.Finding `json:"notices,omitempty"`
}

func newOKToStop(t *tool) *cobra.Command {
	var k clusterCheck
	var allowShorter bool
	command := k.flags(&cobra.Command{Use: "ok-to-stop NODE...", Short: "Check that the cluster can spare a node", Args: cobra.MinimumNArgs(1)})
	command.Long = `Exit with 0 if sends, elections and route lookups can go on after the nodes get SIGTERM.
NODE is an address, a controller's id or GROUP/ID, as doctor shows them. Name all nodes
that stop together, such as a name server and its embedded controller.
A master may not stop while a possible successor lacks messages that a consumer group has not read.

The answer reserves nothing: run one rolling restart at a time.`
	command.RunE = func(cmd *cobra.Command, nodes []string) error {
		var v stopVerdict
		err := k.run(cmd, t, func(c *survey.Cluster) string {
			v.Objections = c.Objections(nodes)
			if !allowShorter {
				v.Objections = append(v.Objections, c.BacklogObjections(&t.Client, nodes)...)
				v.Notices = c.RetentionNotices(nodes)
			}
			v.OK = len(v.Objections) == 0
			return strings.Join(v.Objections, "; ")
		})
		if err != nil {
			return err
		}
		names := strings.Join(nodes, ", ")
		if v.OK {
			text := newTable("ok to stop " + names)
			text.notices(v.Notices)
			return show(cmd, t, v, text)
		}
		text := &table{}
		for _, why := range v.Objections {
			text.row(why)
		}
		text.notices(v.Notices)
		return errors.Join(show(cmd, t, v, text), errors.New("not ok to stop "+names))
	}
	command.Flags().BoolVar(&allowShorter, allowShorterFlag, false, "accept a successor whose log lacks the oldest unexpired messages, even unread ones")
	return command
}
