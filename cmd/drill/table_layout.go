package main

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"lockstep/checker"
	"lockstep/scenarios"
	"lockstep/sim"
	"lockstep/sim/testbed/report"
)

const tableLegend = `
acked     sends answered with SEND_OK (cases checked, for a drill without a cluster)
lost      acknowledged messages missing after a failover (RPO); the next line names the cause
failover  time from the first fault to a new master's first acknowledged send, median; - if none.
          It exceeds the RTO if the old master went on acknowledging meanwhile.
RTO       a run's longest time without an acknowledged send in a group: median and worst
`

const wideLegend = `stages    median seconds from the first fault to detection, election, role applied, catch-up,
          new route, first send and first read
speed     simulated seconds per real second
`

func addWideFlag(c *cobra.Command, wide *bool) {
	c.Flags().BoolVar(wide, "wide", false, "print everything: all options and steps, recovery time by stage, speed, and a sweep's counters")
}

// print writes the rows, grouped by theme, and the legend.
func (t *table) print() {
	drills := slices.DeleteFunc(catalogue(), func(d *scenarios.Drill) bool { return t.rows[d.ID] == nil })
	for _, id := range sorted(t.rows) {
		if !slices.ContainsFunc(drills, func(d *scenarios.Drill) bool { return d.ID == id }) {
			drills = append(drills, &scenarios.Drill{ID: id, Theme: "drill files"})
		}
	}
	width := len("drill")
	for _, d := range drills {
		width = max(width, len(rowLabel(d)))
	}
	var b strings.Builder
	fmt.Fprintf(&b, "\n%-*s %6s  %-11s %10s %6s %8s %7s %7s", width+2, "drill", "runs", "verdict", "acked", "lost", "failover", "RTO", "worst")
	if t.wide {
		for _, s := range checker.Stages {
			fmt.Fprintf(&b, " %7s", stageShort[s])
		}
		b.WriteString("  speed")
	}
	b.WriteByte('\n')
	for i, d := range drills {
		if i == 0 || d.Theme != drills[i-1].Theme {
			fmt.Fprintln(&b, d.Theme)
		}
		x := t.rows[d.ID]
		fmt.Fprintf(&b, "  %-*s %s\n%s", width, rowLabel(d), x.columns(t.wide), x.losses()+x.openOutages())
	}
	b.WriteString(tableLegend)
	if t.client != "" {
		fmt.Fprintf(&b, "client    the times are those of the %s client profile\n", t.client)
	}
	if t.wide {
		b.WriteString(wideLegend)
	}
	_, err := fmt.Fprint(t.out, b.String())
	t.err = cmp.Or(t.err, err)
}

// rowLabel is a drill's id and name, or the id alone where it spells the name out.
func rowLabel(d *scenarios.Drill) string {
	if strings.HasSuffix(d.ID, d.Name) {
		return d.ID
	}
	return d.Title()
}

func (x *row) columns(wide bool) string {
	text := fmt.Sprintf("%6d  %-11s %10d %6d %8s %7s %7s", x.runs, x.verdict(), x.acked, x.lost,
		percentileSeconds(x.rto[checker.FirstSend], 50), x.gap(50), x.gap(100))
	if wide {
		for _, s := range checker.Stages {
			text += fmt.Sprintf(" %7s", percentileSeconds(x.rto[s], 50))
		}
		text += fmt.Sprintf(" %6.0f", x.speed())
	}
	return text
}

// gap is a percentile of the longest outages. It is only a lower bound if an open one could exceed it.
func (x *row) gap(percent int) string {
	text := percentileSeconds(x.gaps, percent)
	if len(x.openGaps) > 0 && slices.Min(x.openGaps) <= checker.Percentile(x.gaps, percent) {
		return ">" + text
	}
	return text
}

func (x *row) openOutages() string {
	if len(x.openGaps) == 0 {
		return ""
	}
	return fmt.Sprintf("    open outage: in %d of %d runs a group's sends still failed when the load ended\n", len(x.openGaps), x.runs)
}

func percentileSeconds(millis []int64, percent int) string {
	if len(millis) == 0 {
		return "-"
	}
	return fmt.Sprintf("%.1fs", float64(checker.Percentile(millis, percent))/1e3)
}

// losses has a line for each cause of loss in the row's runs.
func (x *row) losses() (lines string) {
	if n := x.lost - x.allowed; n > 0 {
		lines = fmt.Sprintf("    %d lost, NOT expected\n", n)
	}
	for _, cause := range sorted(x.causes) {
		lines += fmt.Sprintf("    %d lost, which can happen %s\n", x.causes[cause], cause)
	}
	return lines
}

// lossCause names what left a run open to the loss that the ledger allowed. A report has no
// cause per message, so where several settings permit a loss this names the weakest.
func lossCause(r *scenarios.Report) string {
	option := map[string]string{}
	for _, o := range r.Options {
		option[o.Name] = o.Value
	}
	counted := option["allAckInSyncStateSet"] == "false" && option["replicas"] != "1"
	switch {
	case r.Figures[report.ExpiredUnread] >= int64(r.LossAllowed) && r.LossAllowed > 0:
		return "when retention deletes messages that nobody has read"
	case lostOnlyBySkip(r):
		return "when an operator skips a record that no replica can read"
	case slices.ContainsFunc(r.Roles, func(c scenarios.RoleChange) bool { return c.Why == "elected unclean" }):
		return "after an unclean election: the new master was not in sync"
	case r.OneCopy():
		return "with inSyncReplicas=1: SEND_OK waits for the master alone"
	case option["flushDiskType"] == "ASYNC_FLUSH" && powerLost(r):
		return "with ASYNC_FLUSH: a power loss takes what is not yet on disk"
	case counted:
		return "with inSyncReplicas=" + option["inSyncReplicas"] + ": SEND_OK does not wait for every replica"
	}
	return "when faults destroy every copy"
}

// lostOnlyBySkip reports whether an operator's skip accounts for all allowed losses. Any other needs an excuse.
func lostOnlyBySkip(r *scenarios.Report) bool {
	forLosses := []checker.Excuse{checker.CopiesDestroyed, checker.NoHolderCouldLead, checker.SingleCopy, checker.NoLease, checker.ForkedRecord}
	excused := slices.ContainsFunc(r.Excuses, func(u checker.ExcuseUse) bool { return slices.Contains(forLosses, u.Name) })
	return r.Marks["damaged record skipped"] > 0 && !excused
}

func powerLost(r *scenarios.Report) bool {
	return slices.ContainsFunc(r.Timeline, func(e scenarios.TimelineEntry) bool { return strings.HasPrefix(e.What, string(sim.PowerLoss)) })
}
