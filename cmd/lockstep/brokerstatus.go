package main

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"lockstep/cmd/lockstep/internal/remoting"
	"lockstep/cmd/lockstep/internal/survey"
	"lockstep/internal/ha"
	"lockstep/node/wire"
)

// brokerStatus prints what the registered brokers of the groups say of themselves.
func brokerStatus(w io.Writer, r *remoting.Client, groups []string) error {
	table, err := r.Brokers()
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
			addr := g.BrokerAddrs[id]
			name := survey.BrokerName(r, addr)
			if name == "" && id == 0 { // name servers list any master as 0
				name = "the master"
			}
			fmt.Fprintf(&out, "  %s at %s: %s\n", cmp.Or(name, ha.BrokerName(g.BrokerName, ha.BrokerID(id))), addr, replicationOf(r, addr))
		}
	}
	_, err = io.WriteString(w, out.String())
	return errors.Join(unknown, err)
}

// replicationOf describes a broker's role and log, or why it does not answer.
func replicationOf(r *remoting.Client, addr string) string {
	var info wire.HARuntimeInfo
	f, _, err := r.CallAny([]string{addr}, wire.NewRequest(wire.ReqGetHAStatus, 0, nil, nil))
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
