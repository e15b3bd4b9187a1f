package consensus

import (
	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/encoding/protowire"

	"lockstep/node"
	"lockstep/node/controller/internal/peers"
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

// NoteContact records contact with a broker.
func (rf *Raft) NoteContact(at node.Time) { rf.contact = max(rf.contact, at) }

// noteLookup records contact with a broker that sends no heartbeats yet.
func (rf *Raft) noteLookup(now node.Time, f *wire.Frame) {
	var h wire.LeaderLookup
	if f.Header(&h) == nil && h.Unregistered {
		rf.contact = now
	}
}

// announceContact adds contactField to the encoded form of m, where it is due.
func (rf *Raft) announceContact(m *pb.Message, message []byte) []byte {
	recent := rf.contact > 0 && rf.env.Settled <= rf.contact.Add(contactBeats*rf.o.BrokerHeartbeatInterval)
	if m.GetType() != pb.MsgHeartbeatResp || !recent || rf.env.Stopping {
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
func (rf *Raft) considerTransfer(now node.Time, s *peers.Session, m *pb.Message) {
	if m.GetType() != pb.MsgHeartbeatResp || m.GetTerm() != rf.term || !rf.Ready() || rf.env.Stopping {
		return
	}
	wait := max(rf.o.HeartbeatTimeout, transferBeats*rf.o.BrokerHeartbeatInterval)
	switch {
	case !announcesContact(m):
		s.ContactSince = 0
	case s.ContactSince == 0:
		s.ContactSince = now
	case now > max(s.ContactSince, rf.contact, rf.lead.since, rf.env.Awake).Add(wait) && now >= rf.lead.nextTransfer:
		// If the transfer fails, another follower is tried first.
		s.ContactSince, rf.lead.nextTransfer = now, now.Add(2*rf.o.ElectionTimeout())
		if rf.rn.BasicStatus().RaftState == raft.StateLeader { // rf.lead lags within a batch
			rf.rn.TransferLeader(s.RaftID)
		}
	}
}
