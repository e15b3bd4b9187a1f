package admincmd

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"lockstep/cmd/lockstep/internal/remoting"
	"lockstep/cmd/lockstep/internal/survey"
	"lockstep/internal/ha"
	"lockstep/node/wire"
)

func init() {
	register(func(t *tool) *cobra.Command {
		return parent("replica", "Remove or rebuild a broker of a group", newReplicaRemove(t), newReplicaRebuild(t))
	})
}

// parseMember reads a broker's name, or GROUP and ID.
func parseMember(args []string) (wire.ReplicaAction, error) {
	if len(args) > 1 {
		return parseReplica(args)
	}
	group, id, ok := ha.ParseBrokerName(args[0])
	if !ok {
		return wire.ReplicaAction{}, remoting.UsageError(fmt.Sprintf("%q is no broker: write GROUP/ID, as lockstep admin doctor shows it", args[0]))
	}
	return parseReplica([]string{group, number(id)})
}

// parseReplica reads GROUP and an optional ID, which may be the broker's whole name.
func parseReplica(args []string) (h wire.ReplicaAction, err error) {
	h.ClusterName, h.BrokerName = remoting.SplitGroup(args[0])
	if h.BrokerName == "" {
		return h, remoting.UsageError("name a broker group, as GROUP or CLUSTER/GROUP")
	}
	if len(args) > 1 {
		id, err := strconv.ParseInt(strings.TrimPrefix(args[1], h.BrokerName+"/"), 10, 32)
		if err != nil || id < 1 {
			const problem = "%q is no broker id of %s: give a number from 1 or GROUP/ID, as lockstep status shows it"
			return h, remoting.UsageError(fmt.Sprintf(problem, args[1], h.BrokerName))
		}
		h.BrokerID = ha.BrokerID(id)
	}
	return h, nil
}

func showReplicaChange(cmd *cobra.Command, t *tool, h wire.ReplicaAction, state string) error {
	result := struct {
		Group  string      `json:"group"`
		Broker ha.BrokerID `json:"broker"`
		State  string      `json:"state"`
	}{h.BrokerName, h.BrokerID, state}
	return show(cmd, t, result, newTable(ha.BrokerName(h.BrokerName, h.BrokerID)+": "+state))
}

func newReplicaRemove(t *tool) *cobra.Command {
	var k consent
	c := &cobra.Command{Use: "remove (GROUP/ID | GROUP ID)", Short: "Forget a stopped broker that is outside the SyncStateSet", Args: cobra.RangeArgs(1, 2)}
	c.RunE = func(cmd *cobra.Command, args []string) error {
		h, err := parseMember(args)
		if err != nil {
			return err
		}
		send := func(given wire.Consent) (wire.Frame, error) {
			clean := wire.CleanBrokerDataRequest{ClusterName: h.ClusterName, BrokerName: h.BrokerName, IDs: number(h.BrokerID), Consent: given}
			return t.askLeader(wire.NewRequest(wire.ReqCleanBrokerData, 0, clean, nil))
		}
		if _, err := k.call(cmd, send); err != nil {
			if remoting.HasCode(err, wire.CodeInvalidCleanBrokerData) {
				say(cmd, survey.RetirementAdvice(h.BrokerName)+" Unlike mqadmin cleanBrokerMetadata, that also reaches the name servers.")
			}
			return err
		}
		return showReplicaChange(cmd, t, h, "removed")
	}
	k.flags(c)
	return c
}

func newReplicaRebuild(t *tool) *cobra.Command {
	var k consent
	var wait time.Duration
	c := &cobra.Command{Use: "rebuild (GROUP/ID | GROUP ID)", Args: cobra.RangeArgs(1, 2)}
	c.Short = "Delete a slave's log and copy the master's (can lose data)"
	c.Long = `Make a running slave leave the SyncStateSet, delete its log and exit with code 1. When its
supervisor or you start it again, it copies the master's log under the same broker id.`
	c.RunE = func(cmd *cobra.Command, args []string) error {
		h, err := parseMember(args)
		if err != nil {
			return err
		}
		old, err := t.registeredStore(h)
		if err != nil {
			return err
		}
		send := func(given wire.Consent) (wire.Frame, error) {
			h.Consent = given
			return t.askLeader(wire.NewRequest(wire.ReqRebuildReplica, 0, h, nil))
		}
		if _, err := k.call(cmd, send); err != nil {
			return err
		}
		if wait <= 0 {
			return showReplicaChange(cmd, t, h, "ordered")
		}
		cmd.PrintErrf("Waiting for %s to exit and start again. Start it yourself if it has no supervisor.\n", ha.BrokerName(h.BrokerName, h.BrokerID))
		hasNewStore := func() error {
			if store, err := t.registeredStore(h); err != nil || store != old {
				return err
			}
			return errors.New("the broker has not returned with an empty store: start it if it has exited; " +
				"if it still runs, a failover may have cancelled the order, so repeat it")
		}
		if err := awaitSuccess(cmd, wait, hasNewStore); err != nil {
			return err
		}
		return showReplicaChange(cmd, t, h, "copying")
	}
	k.flags(c)
	c.Flags().DurationVar(&wait, "wait", 2*time.Minute, "how long to wait for the restart; 0 returns at once")
	return c
}

func (t *tool) registeredStore(h wire.ReplicaAction) (ha.StoreID, error) {
	var info wire.ReplicaInfoResponse
	f, err := t.askLeader(wire.NewRequest(wire.ReqGetReplicaInfo, 0, wire.ReplicaInfoRequest{ClusterName: h.ClusterName, BrokerName: h.BrokerName}, nil))
	if err == nil {
		err = f.Header(&info)
	}
	m, _ := info.Members.Find(h.BrokerID)
	return m.Store, err
}
