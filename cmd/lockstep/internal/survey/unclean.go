package survey

import (
	"fmt"
	"slices"

	"lockstep/cmd/lockstep/internal/remoting"
	"lockstep/internal/health"
	"lockstep/node/wire"
)

var compareRecords = remedy{
	"lockstep admin audit shows the election. Compare the producers' records with the log, and resend what is missing. " +
		"This notice ends with the next clean election.",
	"an-election-was-unclean",
}

// uncleanNotices names the groups whose current epoch began with an unclean election. That is no failure: a crash
// of all brokers that acknowledge before they sync gives such an election, often without a loss.
func (c *Cluster) uncleanNotices(client *remoting.Client) []Finding {
	leader := c.Leader()
	if leader == nil {
		return nil
	}
	lists := make([][]Finding, len(c.Groups))
	parallel(len(c.Groups), func(i int) {
		g := c.Groups[i]
		if g.record.Name == "" || g.Mode() != health.ModeController {
			return
		}
		h := wire.ReplicaInfoRequest{ClusterName: g.Cluster, BrokerName: g.Name}
		info, err := remoting.Header[wire.ReplicaInfoResponse](client.Call(leader.Addr, wire.NewRequest(wire.ReqGetReplicaInfo, 0, h, nil)))
		switch {
		case err != nil:
			again := remedy{"Run doctor again.", compareRecords.section}
			lists[i] = []Finding{again.finding("group "+g.Name, "its last election is unknown: "+err.Error())}
		case info.Unclean:
			problem := fmt.Sprintf("epoch %d began with an unclean election, so its log may lack acknowledged messages", info.MasterEpoch)
			lists[i] = []Finding{compareRecords.finding("group "+g.Name, problem)}
		}
	})
	return slices.Concat(lists...)
}
