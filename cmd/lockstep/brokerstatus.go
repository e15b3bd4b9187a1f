package main

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"lockstep/node/wire"
)

// brokerTable asks the name servers for the registered brokers of each group.
func brokerTable(namesrvs []string, timeout time.Duration) (map[string]wire.BrokerData, error) {
	f, _, err := askAny(namesrvs, wire.ReqGetClusterInfo, nil, timeout)
	if err != nil {
		return nil, fmt.Errorf("ask the name servers for broker groups: %w", err)
	}
	var info wire.ClusterInfo
	if err := wire.UnmarshalBody(f.Body, &info); err != nil {
		return nil, fmt.Errorf("answer of the name server: %w", err)
	}
	return info.BrokerAddrTable, nil
}

// brokerStatus prints what the registered brokers of the groups say of themselves.
func brokerStatus(w io.Writer, namesrvs, groups []string, timeout time.Duration) error {
	table, err := brokerTable(namesrvs, timeout)
	if err != nil {
		return err
	}
	if len(table) == 0 {
		return errors.New("the name servers know no broker group: a broker registers once it has a role, and its /readyz says what it waits for")
	}
	if len(groups) == 0 {
		groups = slices.Sorted(maps.Keys(table))
	}
	var out strings.Builder
	var unknown error
	for _, name := range groups {
		g, ok := table[name[strings.LastIndexByte(name, '/')+1:]]
		if !ok || name != g.BrokerName && name != g.Cluster+"/"+g.BrokerName {
			unknown = errors.Join(unknown, fmt.Errorf("the name servers know no group %s: without --group all groups are shown", name))
			continue
		}
		fmt.Fprintf(&out, "%s/%s\n", g.Cluster, g.BrokerName)
		for _, id := range slices.Sorted(maps.Keys(g.BrokerAddrs)) {
			fmt.Fprintf(&out, "  id %d at %s: %s\n", id, g.BrokerAddrs[id], replicationOf(g.BrokerAddrs[id], timeout))
		}
	}
	_, err = io.WriteString(w, out.String())
	return errors.Join(unknown, err)
}

// replicationOf describes a broker's role and log, or why it does not answer.
func replicationOf(addr string, timeout time.Duration) string {
	var info wire.HARuntimeInfo
	f, _, err := askAny([]string{addr}, wire.ReqGetHAStatus, nil, timeout)
	if err == nil {
		err = wire.UnmarshalBody(f.Body, &info)
	}
	switch {
	case err != nil:
		return err.Error()
	case info.Master:
		return fmt.Sprintf("master, log ends at %d, slaves in sync: %d", info.MasterCommitLogMaxOffset, info.InSyncSlaveNums)
	case info.Client.Activated:
		return fmt.Sprintf("slave, log ends at %d", info.Client.MaxOffset)
	}
	return fmt.Sprintf("follows no master, log ends at %d", info.MasterCommitLogMaxOffset)
}
