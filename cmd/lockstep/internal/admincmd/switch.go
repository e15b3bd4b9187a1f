package admincmd

import (
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"lockstep/cmd/lockstep/internal/remoting"
	"lockstep/cmd/lockstep/internal/survey"
	"lockstep/internal/ha"
	"lockstep/node/wire"
)

func init() {
	register(newSwitch)
	register(newElect)
}

// electedMaster is the result of switch and elect.
type electedMaster struct {
	Group   string         `json:"group"`
	Master  ha.BrokerID    `json:"master"`
	Address string         `json:"address"`
	Epoch   ha.MasterEpoch `json:"epoch"`
}

func newSwitch(t *tool) *cobra.Command {
	var k consent
	c := &cobra.Command{Use: "switch GROUP [--to ID]", Short: "Move a live master without losing a message"}
	c.Long = `Move a group's master to a slave that is in sync. The master stops taking writes, waits
until its slaves have the whole log, and goes on as a slave.

Controller mode needs --controller or --namesrv, and DLedger mode --namesrv.
A classic master cannot move.`
	k.reasonFlag(c)
	allowShorter := c.Flags().Bool(allowShorterFlag, false, "accept a master whose log lacks the oldest unexpired messages")
	return electionCommand(c, t, func(h wire.ReplicaAction) (wire.Frame, error) {
		if !*allowShorter {
			if err := t.checkSuccessor(h); err != nil {
				return wire.Frame{}, err
			}
		}
		h.Consent = k.header()
		request := wire.NewRequest(wire.ReqSwitchMaster, 0, h, nil)
		f, err := t.askLeader(request)
		controllersDecide := len(t.Controllers()) > 0 && !remoting.HasCode(err, wire.CodeBrokerMetadataNotExist)
		if len(t.Namesrvs()) == 0 || controllersDecide {
			return f, err
		}
		// No controller knows the group, so its master is asked. In DLedger mode it moves the leadership itself.
		addr, err := t.routedMaster(h)
		if err != nil {
			return f, err
		}
		return t.Call(addr, request)
	})
}

const allowShorterFlag = "allow-shorter-log"

// checkSuccessor refuses a switch that could hide unexpired messages.
func (t *tool) checkSuccessor(h wire.ReplicaAction) error {
	for _, g := range survey.Take(&t.Client, nil).Groups {
		named := g.Name == h.BrokerName && (h.ClusterName == "" || h.ClusterName == g.Cluster)
		why := g.HiddenBy(h.BrokerID)
		if named && why != "" {
			return fmt.Errorf("consumers would skip messages: %s. Choose another replica with --to, rebuild that one, or give --%s", why, allowShorterFlag)
		}
	}
	return nil
}

func newElect(t *tool) *cobra.Command {
	var k consent
	c := &cobra.Command{Use: "elect GROUP [--to ID]", Short: "Force an election outside the SyncStateSet (can lose data)"}
	c.Long = `Give a group a master when the replicas that its election waits for are gone for good.
Without --to, the live broker with the newest log wins. What it lacks is lost.

Under writeLease=replicas the old master may still write with its slaves, so the election
waits until one of them answers. If all are switched off, say so with --fenced.`
	k.flags(c)
	fenced := c.Flags().Bool("fenced", false, "confirm that the old master is stopped; if it still runs, the group has two masters")
	return electionCommand(c, t, func(h wire.ReplicaAction) (wire.Frame, error) {
		h.Fenced = *fenced
		return k.call(c, func(given wire.Consent) (wire.Frame, error) {
			h.Consent = given
			return t.askLeader(wire.NewRequest(wire.ReqForceElection, 0, h, nil))
		})
	})
}

// electionCommand completes a command that asks for a new master and waits until it serves.
func electionCommand(c *cobra.Command, t *tool, ask func(wire.ReplicaAction) (wire.Frame, error)) *cobra.Command {
	to := c.Flags().String("to", "", "the new master's `ID` or GROUP/ID, as lockstep status shows it")
	wait := c.Flags().Duration("wait", 30*time.Second, "how long to wait for the new master to serve")
	c.Args = cobra.ExactArgs(1)
	c.RunE = func(cmd *cobra.Command, args []string) error {
		if cmd.Flags().Changed("to") {
			args = append(args, *to)
		}
		h, err := parseReplica(args)
		if err != nil {
			return err
		}
		f, err := ask(h)
		if err != nil {
			return err
		}
		var chosen wire.ElectMasterResponse
		if err := f.Header(&chosen); err != nil {
			return err
		}
		var m electedMaster
		serves := func() (err error) {
			t.AskAgain()
			m, err = t.servingMaster(h, &chosen)
			return err
		}
		if err := awaitSuccess(cmd, *wait, serves); err != nil {
			name := ha.BrokerName(h.BrokerName, chosen.MasterBrokerID)
			return fmt.Errorf("%s was chosen but does not serve after %v; run lockstep admin doctor: %w", name, *wait, err)
		}
		text := newTable("GROUP", "MASTER", "ADDRESS", "EPOCH", "BROKER")
		text.row(m.Group, number(m.Master), m.Address, number(m.Epoch), ha.BrokerName(m.Group, m.Master))
		return show(cmd, t, m, text)
	}
	return c
}

// servingMaster checks that the chosen broker is the master. A DLedger group gives no address.
func (t *tool) servingMaster(h wire.ReplicaAction, chosen *wire.ElectMasterResponse) (m electedMaster, err error) {
	m = electedMaster{Group: h.BrokerName, Master: chosen.MasterBrokerID, Address: chosen.MasterAddress, Epoch: chosen.MasterEpoch}
	if m.Address == "" {
		m.Address, err = t.routedMaster(h)
		if err != nil {
			return m, err
		}
		epochs, err := readNode[wire.EpochCache](t, m.Address, wire.ReqGetEpochCache)
		if err != nil {
			return m, err
		}
		if epochs.BrokerID != m.Master || len(epochs.EpochList) == 0 {
			return m, fmt.Errorf("the name servers route to %s", ha.BrokerName(h.BrokerName, epochs.BrokerID))
		}
		m.Epoch = epochs.EpochList[len(epochs.EpochList)-1].Epoch
	}
	status, err := readNode[wire.HARuntimeInfo](t, m.Address, wire.ReqGetHAStatus)
	if err == nil && !status.Master {
		err = fmt.Errorf("%s is not the master", m.Address)
	}
	return m, err
}

// routedMaster is the address of a group's master according to the name servers.
func (t *tool) routedMaster(h wire.ReplicaAction) (string, error) {
	groups, err := t.Brokers()
	g := groups[h.BrokerName]
	otherCluster := h.ClusterName != "" && h.ClusterName != g.Cluster
	if err == nil && (g.BrokerAddrs[0] == "" || otherCluster) {
		err = fmt.Errorf("the name servers know no master of %q: lockstep status lists the groups", h.BrokerName)
	}
	return g.BrokerAddrs[0], err
}
