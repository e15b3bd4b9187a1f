package mqadmin

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"

	"github.com/spf13/cobra"

	"lockstep/cmd/lockstep/internal/remoting"
	"lockstep/cmd/lockstep/internal/survey"
	"lockstep/node/wire"
)

// masterID is the id under which name servers list a group's master.
const masterID = 0

const errEmptyTarget remoting.UsageError = "the value of -b or -c is empty"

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
	return brokersOf(groups, cluster), nil
}

func brokersOf(groups map[string]wire.BrokerData, cluster string) []broker {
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
	return list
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
		return nil, errEmptyTarget
	}
	list, err := registered(client, t.cluster)
	if err == nil && len(list) == 0 {
		err = errNoBrokers
	}
	return list, err
}

// masters fails if a group has no master, so that a change is never reported for a part of the cluster.
func (t *target) masters(cmd *cobra.Command, client *remoting.Client) ([]broker, error) {
	if t.addr != "" {
		return t.brokers(client)
	}
	if t.cluster == "" {
		return nil, errEmptyTarget
	}
	known, partial, err := knownGroups(client, cmd.ErrOrStderr())
	if err != nil {
		return nil, err
	}
	list := brokersOf(known, t.cluster)
	if len(list) == 0 {
		return nil, errNoBrokers
	}
	var masters []broker
	for _, b := range list { // a master precedes its slaves
		if b.id == masterID {
			masters = append(masters, b)
		} else if len(masters) == 0 || masters[len(masters)-1].group != b.group {
			return nil, fmt.Errorf("broker group %s has no master: run lockstep admin doctor", b.group)
		}
	}
	return masters, t.checkCluster(cmd, client, known, partial)
}

// knownGroups merges the groups of all name servers, with the stopped ones that they remember.
// The list is partial if each name server that answers says so of its own.
func knownGroups(client *remoting.Client, warnings io.Writer) (known map[string]wire.BrokerData, partial bool, err error) {
	addrs := client.Namesrvs()
	if len(addrs) == 0 {
		return nil, false, remoting.ErrNoNamesrv
	}
	ask := func(addr string) (wire.Frame, error) { return client.Call(addr, remoting.KnownGroupsRequest()) }
	known, partial = map[string]wire.BrokerData{}, true
	var errs []error
	for i, reply := range remoting.AskEach(client, addrs, ask, remoting.ListsNoBroker) {
		info, err := remoting.Body[wire.ClusterInfo](reply.Value, reply.Err)
		if err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", addrs[i], err))
			continue
		}
		for name, g := range remoting.KnownGroups(info) {
			listed := known[name].BrokerAddrs
			addsMaster := listed[masterID] == "" && g.BrokerAddrs[masterID] != ""
			if len(listed) == 0 || addsMaster {
				known[name] = g
			}
		}
		partial = partial && remoting.PartialRoster(reply.Value)
	}
	if len(errs) == len(addrs) {
		return nil, false, fmt.Errorf("ask the name servers for broker groups: %w", errors.Join(errs...))
	}
	for _, err := range errs {
		_, _ = fmt.Fprintf(warnings, "warning: a group that only this name server knows is not changed: %v\n", err)
	}
	return known, partial, nil
}

// checkCluster fails if the cluster has several groups, and one of them takes no change now.
func (t *target) checkCluster(cmd *cobra.Command, client *remoting.Client, known map[string]wire.BrokerData, partial bool) error {
	maps.DeleteFunc(known, func(_ string, g wire.BrokerData) bool { return g.Cluster != t.cluster })
	if len(known) < 2 && !partial {
		return nil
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
