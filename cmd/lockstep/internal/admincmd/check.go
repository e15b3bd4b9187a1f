package admincmd

import (
	"time"

	"github.com/spf13/cobra"

	"lockstep/cmd/lockstep/internal/remoting"
	"lockstep/cmd/lockstep/internal/survey"
)

const checkPeriod = 250 * time.Millisecond

// clusterCheck repeats a test of the cluster until it passes or --wait is over.
type clusterCheck struct{ wait time.Duration }

func (k *clusterCheck) flags(c *cobra.Command) *cobra.Command {
	c.Flags().DurationVar(&k.wait, "wait", 0, "repeat the check for up to `DURATION` until it passes")
	return c
}

// run calls obstacle with a new survey until it returns "" or the wait is over. The caller keeps the last result:
// run fails only for wrong flags.
func (k *clusterCheck) run(cmd *cobra.Command, t *tool, obstacle func(*survey.Cluster) string) error {
	if len(t.Namesrvs()) == 0 {
		return remoting.ErrNoNamesrv
	}
	if k.wait < 0 {
		return remoting.UsageError("--wait is negative: give a duration such as 2m")
	}
	var cluster *survey.Cluster
	wait := remoting.NewWait(cmd.ErrOrStderr(), time.Now)
	for end := time.Now().Add(k.wait); ; time.Sleep(checkPeriod) {
		cluster = survey.Take(&t.Client, cluster)
		why := obstacle(cluster)
		if why == "" || !time.Now().Before(end) {
			return nil
		}
		wait.For(why)
		t.AskAgain()
	}
}
