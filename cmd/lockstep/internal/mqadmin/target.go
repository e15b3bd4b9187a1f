package mqadmin

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/spf13/cobra"

	"lockstep/cmd/lockstep/internal/remoting"
	"lockstep/cmd/lockstep/internal/survey"
	"lockstep/node/wire"
)

// masterID is the id under which name servers list a group's master.
const masterID = 0

var errNoBrokers = errors.New("no broker of that cluster has registered: check -c, or try again once a broker has started")

// broker is one registered broker.
type broker struct {
	cluster, group, addr string
	id                   int64
}

// registered lists the brokers of a cluster, or of all clusters if the name is empty.
func registered(client *remoting.Client, cluster string) ([]broker, error) {
	groups, err := client.Brokers()
	if err != nil {
		return nil, err
	}
	var list []broker
	for _, name := range slices.Sorted(maps.Keys(groups)) {
		g := groups[name]
		if cluster != "" && g.Cluster != cluster {
			continue
		}
		for _, id := range slices.Sorted(maps.Keys(g.BrokerAddrs)) {
			list = append(list, broker{cluster: g.Cluster, group: name, addr: g.BrokerAddrs[id], id: id})
		}
	}
	slices.SortStableFunc(list, func(a, b broker) int { return cmp.Compare(a.cluster, b.cluster) })
	return list, nil
}

// target is the broker (-b) or the cluster (-c) that a command addresses. With both, the broker counts.
type target struct{ addr, cluster string }

func (t *target) flags(c *cobra.Command) {
	c.Flags().StringVarP(&t.addr, "brokerAddr", "b", "", "one broker's `ADDR`")
	c.Flags().StringVarP(&t.cluster, "clusterName", "c", "", "all broker groups of this `CLUSTER`")
	c.MarkFlagsOneRequired("brokerAddr", "clusterName")
}

// brokers returns at least one broker.
func (t *target) brokers(client *remoting.Client) ([]broker, error) {
	if t.addr != "" {
		return []broker{{addr: t.addr, id: masterID}}, nil
	}
	if t.cluster == "" {
		return nil, remoting.UsageError("the value of -b or -c is empty")
	}
	list, err := registered(client, t.cluster)
	if err == nil && len(list) == 0 {
		err = errNoBrokers
	}
	return list, err
}

// masters fails if a group has no master, so that a change is never reported for a part of the cluster.
func (t *target) masters(cmd *cobra.Command, client *remoting.Client) ([]broker, error) {
	list, err := t.brokers(client)
	if err != nil {
		return nil, err
	}
	var masters []broker
	for _, b := range list { // a master precedes its slaves
		if b.id == masterID {
			masters = append(masters, b)
		} else if len(masters) == 0 || masters[len(masters)-1].group != b.group {
			return nil, fmt.Errorf("broker group %s has no master: run lockstep admin doctor", b.group)
		}
	}
	if t.addr != "" {
		return masters, nil
	}
	return masters, t.checkCluster(cmd, client)
}

// knownGroups includes the stopped groups that the name servers remember. It asks the next one only while the list may be partial.
func knownGroups(client *remoting.Client) (known map[string]wire.BrokerData, partial bool, err error) {
	known = map[string]wire.BrokerData{}
	for _, addr := range client.Namesrvs() {
		f, failure := client.Call(addr, remoting.KnownGroupsRequest())
		info, failure := remoting.Body[wire.ClusterInfo](f, failure)
		if failure != nil {
			err = fmt.Errorf("name server %s: %w", addr, failure)
			continue
		}
		for name, g := range remoting.KnownGroups(info) {
			if known[name].BrokerAddrs[masterID] == "" {
				known[name] = g
			}
		}
		partial = remoting.PartialRoster(f)
		if !partial {
			return known, false, nil
		}
	}
	if partial {
		err = nil // one has answered
	}
	return known, partial, err
}

// checkCluster fails if the cluster has several groups, and one of them takes no change now.
func (t *target) checkCluster(cmd *cobra.Command, client *remoting.Client) error {
	known, partial, err := knownGroups(client)
	maps.DeleteFunc(known, func(_ string, g wire.BrokerData) bool { return g.Cluster != t.cluster })
	if err != nil || (len(known) < 2 && !partial) {
		return err
	}
	c := survey.Take(client, nil)
	if partial && !c.KnowsStoppedGroups() {
		cmd.PrintErrln(survey.MissedGroups)
	}
	groups := slices.DeleteFunc(slices.Clone(c.Groups), func(g *survey.Group) bool { return g.Cluster != t.cluster })
	if len(groups) < 2 { // a single master refuses for itself
		return nil
	}
	for _, g := range groups {
		if err := c.CheckWritable(g); err != nil {
			return fmt.Errorf("%w: run lockstep admin doctor", err)
		}
	}
	return nil
}
