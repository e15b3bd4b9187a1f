package consensus

import (
	"math"

	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/encoding/protowire"

	"lockstep/internal/feature"
	"lockstep/node/controller/internal/peers"
)

// levelField is the protobuf field of a raft message that carries the sender's level.
// A controller of the base level skips unknown protobuf fields, whereas it closes the
// connection on a longer hello or a new kind of frame.
const levelField protowire.Number = 1000

// announceLevel adds this build's level to an encoded raft message, until that level
// is committed.
func (rf *Raft) announceLevel(message []byte) []byte {
	if rf.state.Level >= feature.Supported || rf.o.HoldFeatureLevel {
		return message
	}
	message = protowire.AppendTag(message, levelField, protowire.VarintType)
	return protowire.AppendVarint(message, uint64(feature.Supported))
}

// noteLevel records the announcement in a peer's raft message. It lasts as long as the
// connection, because the peer may restart as an older build.
func (rf *Raft) noteLevel(s *peers.Session, m *pb.Message) {
	if rf.state.Level >= feature.Supported {
		return
	}
	unknown := m.ProtoReflect().GetUnknown()
	field, kind, n := protowire.ConsumeTag(unknown)
	if n < 0 || field != levelField || kind != protowire.VarintType {
		return
	}
	value, _ := protowire.ConsumeVarint(unknown[n:]) // 0 if malformed
	level := feature.Level(min(value, math.MaxUint32))
	if level != s.Level {
		s.Level = level
		rf.env.News()
	}
}

// ControllersLevel returns the level that every controller of the membership has
// announced, and those who hold it below this build's.
func (rf *Raft) ControllersLevel() (level feature.Level, behind []string) {
	level = feature.Supported
	for _, v := range rf.state.Voters {
		if v.RaftID == rf.Local.RaftID && !rf.o.HoldFeatureLevel {
			continue
		}
		announced := feature.Base
		if p := rf.mesh.PeerOf(v.Node); p != nil {
			if s := rf.mesh.Sessions[p.In]; s != nil && s.RaftID == v.RaftID {
				announced = s.Level
			}
		}
		if announced < feature.Supported {
			level, behind = min(level, announced), append(behind, v.Node)
		}
	}
	return level, behind
}
