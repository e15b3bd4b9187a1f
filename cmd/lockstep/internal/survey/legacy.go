package survey

import (
	"errors"
	"strconv"

	"lockstep/cmd/lockstep/internal/remoting"
	"lockstep/internal/ha"
	"lockstep/internal/health"
	"lockstep/node/wire"
)

// legacyBroker is a broker of the first release, which has no health report. RocketMQ's
// requests give enough for a rolling upgrade, but neither lag in time nor disk health.
type legacyBroker struct {
	config map[string]string
	status wire.HARuntimeInfo
}

// legacyTimeout is the default slaveTimeout.
const legacyTimeout health.Millis = 3000

// askConfig returns a broker's settings.
func askConfig(client *remoting.Client, addr string) (map[string]string, error) {
	f, err := client.Call(addr, request(wire.ReqGetBrokerConfig))
	return remoting.Settings(f), err
}

func askLegacy(client *remoting.Client, addr string) (health.Broker, *legacyBroker, error) {
	config, err := askConfig(client, addr)
	if err != nil {
		return health.Broker{}, nil, err
	}
	if remoting.IsRocketMQ(config) {
		report, err := askRocketMQ(client, addr, config)
		return report, nil, err
	}
	status, statusErr := remoting.Body[wire.HARuntimeInfo](client.Call(addr, request(wire.ReqGetHAStatus)))
	epochs, err := remoting.Body[wire.EpochCache](client.Call(addr, request(wire.ReqGetEpochCache)))
	l := &legacyBroker{config, status}
	report := health.Broker{
		Group: epochs.BrokerName, ID: epochs.BrokerID, Mode: health.ModeController, End: epochs.MaxOffset,
		Controllers: remoting.SplitAddrs(l.config["controllerAddr"]),
	}
	for _, e := range epochs.EpochList {
		report.Epoch = e.Epoch
	}
	return report, l, errors.Join(statusErr, err)
}

func (l *legacyBroker) count(key string) int {
	n, _ := strconv.Atoi(l.config[key]) // a missing key counts as 1
	return max(1, n)
}

// completeLegacy builds a legacy master's report from the committed SyncStateSet.
func (g *Group) completeLegacy(client *remoting.Client, leader *Controller) {
	for _, b := range g.Brokers {
		if !b.Up() || b.legacy == nil || !b.legacy.status.Master {
			continue
		}
		l := b.legacy
		m := &health.Master{Timeout: legacyTimeout, Expected: l.count("totalReplicas"), Floor: l.count("minInSyncReplicas"),
			AllAck: l.config["allAckInSyncStateSet"] == "true", Acks: l.count("inSyncReplicas")}
		b.Master = m
		set, err := g.committedSet(client, leader)
		m.ControllersLost = err != nil
		m.Replicas = g.legacyReplicas(b, set)
		m.Expected = max(m.Expected, len(set))
		switch {
		case err != nil && l.config["writeLease"] == "required":
			m.Refusal = "no write lease"
		case 1+int(l.status.InSyncSlaveNums) < m.Floor:
			m.Refusal = wire.RemarkNotEnoughReplicas
		}
	}
}

func (g *Group) committedSet(client *remoting.Client, leader *Controller) (ha.IDs, error) {
	if leader == nil {
		return nil, errors.New("no controller leads")
	}
	f, err := client.Call(leader.Addr, wire.NewRequest(wire.ReqGetReplicaInfo, 0, wire.ReplicaInfoRequest{ClusterName: g.Cluster, BrokerName: g.Name}, nil))
	info, err := remoting.Header[wire.ReplicaInfoResponse](f, err)
	g.record.Epoch = max(g.record.Epoch, info.MasterEpoch)
	set, err := remoting.Body[wire.SyncStateSetBody](f, err)
	return set.SyncStateSet, err
}

// legacyReplicas lists a legacy master's replicas. That master reports its connections without broker ids. So if
// fewer are in sync than the set has slaves, the missing one is unknown, and no replica counts as electable.
func (g *Group) legacyReplicas(master *Broker, set ha.IDs) (list []health.Replica) {
	proven := 1
	for _, c := range master.legacy.status.Connections {
		if c.InSync {
			proven++
		}
	}
	ids, up := set, map[ha.BrokerID]*Broker{}
	for _, b := range g.Brokers {
		if b.Up() {
			ids, up[b.ID] = ids.With(b.ID), b
		}
	}
	for _, id := range ids.Without(master.ID) {
		r := health.Replica{ID: id, InSync: set.Has(id), Unelectable: proven < len(set)}
		if b := up[id]; b != nil {
			r.Connected, r.Learner, r.Acked, r.LagBytes = true, b.Learner, b.End, max(0, int64(master.End-b.End))
		}
		list = append(list, r)
	}
	return list
}
