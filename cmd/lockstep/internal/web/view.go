package web

import (
	"fmt"
	"slices"
	"time"

	"lockstep/cmd/lockstep/internal/survey"
	"lockstep/internal/health"
)

// maxChanges bounds the history.
const maxChanges = 50

// view is what the page shows.
type view struct {
	*survey.Cluster
	Time     time.Time           `json:"time"`
	Findings []survey.Finding    `json:"findings"`
	Changes  []change            `json:"changes"` // newest first
	Usage    []survey.GroupUsage `json:"usage"`

	leaders   map[string]string // the last election of each group and of the controllers
	states    map[string]health.State
	usageTime time.Time
}

// change is an election or a new state.
type change struct {
	Time    time.Time    `json:"time"`
	Subject string       `json:"subject"`
	State   health.State `json:"state,omitempty"` // empty for an election
	Text    string       `json:"text"`
}

// update takes a survey and adds its differences to the history.
func (v *view) update(c *survey.Cluster, now time.Time) {
	if v.Cluster == nil {
		v.leaders, v.states = map[string]string{}, map[string]health.State{}
	}
	v.Cluster, v.Time, v.Findings = c, now, c.Diagnose()
	if x := c.Leader(); x != nil {
		v.election("", change{Time: now, Subject: "controllers", Text: fmt.Sprintf("%s leads term %d", x.ID, x.Term)})
	}
	for _, g := range c.Groups {
		key := g.Cluster + "/" + g.Name
		if b := g.Master; b != nil {
			e := change{Time: now, Subject: g.Name, Text: fmt.Sprintf("%s at %s is master of epoch %d", g.NameOf(b), b.Addr, b.Epoch)}
			if b.Master.Since != 0 {
				e.Time = time.UnixMilli(int64(b.Master.Since))
			}
			v.election(key, e)
		}
		if v.states[key] != g.State {
			v.states[key] = g.State
			v.Changes = slices.Insert(v.Changes, 0, change{now, g.Name, g.State, g.Reason})
		}
	}
	slices.SortStableFunc(v.Changes, func(a, b change) int { return b.Time.Compare(a.Time) })
	v.Changes = v.Changes[:min(len(v.Changes), maxChanges)]
}

func (v *view) election(key string, e change) {
	if v.leaders[key] != e.Text {
		v.leaders[key] = e.Text
		v.Changes = slices.Insert(v.Changes, 0, e)
	}
}

// updateUsage takes new usage and compares it with the last.
func (v *view) updateUsage(usage []survey.GroupUsage, now time.Time) {
	for i := range usage {
		if j := slices.IndexFunc(v.Usage, func(u survey.GroupUsage) bool { return u.Addr == usage[i].Addr }); j >= 0 {
			usage[i].Since(&v.Usage[j], now.Sub(v.usageTime))
		}
	}
	v.Usage, v.usageTime = usage, now
}
