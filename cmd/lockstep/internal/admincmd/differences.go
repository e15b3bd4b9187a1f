package admincmd

import (
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"lockstep/cmd/lockstep/internal/compare"
	"lockstep/cmd/lockstep/internal/remoting"
	"lockstep/cmd/lockstep/internal/survey"
)

const differencesSection = "docs/operate/groups.md#differences-between-groups"

func acceptFlag(c *cobra.Command, accepted *compare.Accepted) {
	c.Flags().StringSliceVar((*[]string)(accepted), "accept-difference", nil,
		"the broker groups are meant to differ in `KIND:NAME`, such as user:batch or group:*; may be repeated")
}

// comparison is what doctor says about the differences between broker groups.
type comparison struct {
	findings, notices []survey.Finding

	accepted compare.Accepted
	// harmful has an entry for each difference that was reported for a group, and says whether it was harmful. A group
	// that differs from several others in the same thing is reported once, or twice if a later difference is the first harmful one.
	harmful map[string]bool
}

// compareGroups compares the Lockstep groups of each cluster that have a master. Java groups are left to migrate plan.
func (t *tool) compareGroups(c *survey.Cluster, accepted compare.Accepted) *comparison {
	result := &comparison{accepted: accepted, harmful: map[string]bool{}}
	var masters []master
	size := map[string]int{}
	for _, g := range c.Groups {
		if g.Master != nil && !g.RunsRocketMQ() {
			masters = append(masters, master{client: &t.Client, cluster: g.Cluster, group: g.Name, addr: g.Master.Addr})
			size[g.Cluster]++
		}
	}
	salt, states := compare.SaltFor(&t.Client), map[string][]*compare.State{}
	for _, m := range masters {
		if size[m.cluster] < 2 {
			continue
		}
		state, err := m.state(salt)
		if err != nil {
			f := survey.Finding{Subject: "group " + m.group, Problem: "it was not compared: " + err.Error(), Next: "Repeat doctor as a super user."}
			if !remoting.Denied(err) {
				f.Next = "Repeat doctor."
			}
			result.add(f, !remoting.Answered(err) && !errors.Is(err, remoting.ErrIncomplete))
			continue
		}
		for _, unseen := range state.Unseen() {
			result.add(survey.Finding{Subject: "group " + m.group, Problem: unseen}, false)
		}
		// Every pair counts, because two groups may share a topic that a third lacks.
		for _, other := range states[m.cluster] {
			result.addPair(other, state)
		}
		states[m.cluster] = append(states[m.cluster], state)
	}
	return result
}

// state reads what the comparison of broker groups needs.
func (m master) state(salt compare.Salt) (*compare.State, error) {
	peer := m.peer()
	defer peer.Close()
	return compare.Read(m.group, peer.Call, salt)
}

func (c *comparison) add(f survey.Finding, harmful bool) {
	f.Runbook = differencesSection
	if harmful {
		c.findings = append(c.findings, f)
	} else {
		c.notices = append(c.notices, f)
	}
}

func (c *comparison) addPair(a, b *compare.State) {
	for _, d := range compare.Groups(a, b) {
		thing := fmt.Sprint(b.Name, "/", d.ID(), d.Rule, d.Topic)
		harmful, reported := c.harmful[thing]
		if c.accepted.Has(d) || harmful || (reported && !d.Harmful) {
			continue
		}
		c.harmful[thing] = d.Harmful
		f := survey.Finding{Subject: d.ID(), Problem: d.Detail}
		if d.Harmful {
			f.Next = "Decide which group is right; lockstep admin sync --from RIGHT --to OTHER then shows what to do. " +
				"If the difference is meant, give --accept-difference " + d.ID() + "."
		}
		c.add(f, d.Harmful)
	}
}
