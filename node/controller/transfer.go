package controller

import (
	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/encoding/protowire"

	"lockstep/node"
	"lockstep/node/wire"
)

// A leader that no broker reaches transfers its leadership to a follower that brokers do
// reach. Followers report that in their raft heartbeat responses. When all brokers are down,
// no follower reports it and the leader stays.

const (
	// contactField is present while the sender hears brokers. Older controllers skip it, like levelField.
	contactField protowire.Number = 1001
	// contactBeats is for how many heartbeat intervals a contact counts. An echo is up to two old.
	contactBeats = 3
	// transferBeats is the shortest wait for a transfer. It outlasts the last contact of a dead broker.
	transferBeats = 2 * contactBeats
)

// noteHeartbeat records contact with a broker. The echo proves that answers arrive too.
func (c *Controller) noteHeartbeat(now node.Time, h *wire.BrokerHeartbeat) {
	if h.Echo != 0 || !h.Known() {
		c.contact = max(c.contact, c.sentAfter(now, h))
	}
}

// noteLookup records contact with a broker that sends no heartbeats yet.
func (c *Controller) noteLookup(now node.Time, f *wire.Frame) {
	var h wire.LeaderLookup
	if f.Header(&h) == nil && h.Unregistered {
		c.contact = now
	}
}

// announceContact adds contactField to the encoded form of m, where it is due.
func (c *Controller) announceContact(m *pb.Message, message []byte) []byte {
	recent := c.contact > 0 && c.settled <= c.contact.Add(contactBeats*c.o.BrokerHeartbeatInterval)
	if m.GetType() != pb.MsgHeartbeatResp || !recent || c.stopping {
		return message
	}
	return protowire.AppendVarint(protowire.AppendTag(message, contactField, protowire.VarintType), 1)
}

func announcesContact(m *pb.Message) bool {
	for rest := m.ProtoReflect().GetUnknown(); len(rest) > 0; {
		field, _, n := protowire.ConsumeField(rest)
		if n < 0 {
			return false
		}
		if field == contactField {
			return true
		}
		rest = rest[n:]
	}
	return false
}

// considerTransfer offers the leadership to the sender of m, if it has heard brokers for a
// whole heartbeat time-out in which this leader heard none.
func (c *Controller) considerTransfer(now node.Time, s *session, m *pb.Message) {
	if m.GetType() != pb.MsgHeartbeatResp || m.GetTerm() != c.term || !c.ready() || c.stopping {
		return
	}
	wait := max(c.o.HeartbeatTimeout, transferBeats*c.o.BrokerHeartbeatInterval)
	switch {
	case !announcesContact(m):
		s.contactSince = 0
	case s.contactSince == 0:
		s.contactSince = now
	case now > max(s.contactSince, c.contact, c.lead.since, c.awake).Add(wait) && now >= c.lead.nextTransfer:
		// If the transfer fails, another follower is tried first.
		s.contactSince, c.lead.nextTransfer = now, now.Add(2*c.o.electionTimeout())
		if c.rn.BasicStatus().RaftState == raft.StateLeader { // c.lead lags within a batch
			c.rn.TransferLeader(s.raftID)
		}
	}
}
