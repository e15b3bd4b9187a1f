package admincmd

import (
	"time"

	"github.com/spf13/cobra"

	"lockstep/node/wire"
)

func init() { register(newAudit) }

func newAudit(t *tool) *cobra.Command {
	c := &cobra.Command{Use: "audit", Short: "List operators' actions, oldest first", Args: cobra.NoArgs}
	c.RunE = func(cmd *cobra.Command, _ []string) error {
		t.OnlyShows(cmd.ErrOrStderr())
		log, err := readControllers[wire.AuditLog](t, wire.ReqGetAudit)
		if err != nil {
			return err
		}
		text := newTable("TIME", "USER", "ACTION", "TARGET", "REASON", "AT RISK")
		for _, r := range log.Records {
			text.row(time.UnixMilli(r.UnixMillis).UTC().Format(time.RFC3339), r.User, r.Action, r.Target, r.Reason, r.Risk)
		}
		return show(cmd, t, append([]wire.AuditRecord{}, log.Records...), text)
	}
	return c
}
