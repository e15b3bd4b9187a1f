package workload

import (
	"time"

	"lockstep/checker"
	"lockstep/scenarios/internal/harness/judge"
)

// The workloads share these helpers for Client.Drain and Client.Finish.

// awaitProgress runs the world until behind returns "", and reports whether the world found nothing. It is a finding
// if behind returns the same text until the cluster counts as stuck.
func (c *Client) awaitProgress(behind func() string) bool {
	return c.awaitProgressAs("pop", "never-returns", behind)
}

// awaitProgressAs is awaitProgress with another name for the finding.
func (c *Client) awaitProgressAs(judgeName, finding string, behind func() string) bool {
	last, patient := "", c.Patience()
	for now := behind(); now != ""; now = behind() {
		if now != last {
			last, patient = now, c.Patience()
		}
		if !patient() {
			c.Overdue(judgeName, finding, "stuck after healing: %s", now)
			break
		}
		if !c.World.Run(c.World.Now() + int64(250*time.Millisecond)) {
			return false
		}
	}
	return true
}

// hasDamagedLog reports whether a fault beyond the model has left a broker's log damaged.
func (c *Client) hasDamagedLog(broker string) bool {
	return c.Judge.Damaged(broker) && len(judge.Written(c.Truth).Scars(broker)) > 0
}

// canJudgeLog reports whether a group has converged on a master whose log the judge can read.
func (c *Client) canJudgeLog(group int, master string) bool {
	return !c.Judge.Checks.Skips(checker.FinalAccount, !c.canReadLog(master) || !c.Quiet || c.NeedsOperator(group))
}

// canReadLog reports whether the judge can read a master's log. A damaged log counts as an excuse.
func (c *Client) canReadLog(master string) bool {
	if c.hasDamagedLog(master) {
		c.Judge.Ledger.Excused.Use(checker.DamagedLog, "the answers of "+master)
		return false
	}
	return true
}
