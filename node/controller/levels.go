package controller

import (
	"fmt"
	"math"
	"slices"
	"strings"

	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/encoding/protowire"

	"lockstep/internal/feature"
	"lockstep/internal/ha"
	"lockstep/node"
)

// The leader's side of the mixed-version gate (package feature): it collects what
// controllers and brokers announce, and proposes the level that all of them read.

// levelField is the protobuf field of a raft message that carries the sender's level.
// A controller of the base level skips unknown protobuf fields, whereas it closes the
// connection on a longer hello or a new kind of frame.
const levelField protowire.Number = 1000

// announceLevel adds this build's level to an encoded raft message, until that level
// is committed.
func (c *Controller) announceLevel(message []byte) []byte {
	if c.state.Level >= feature.Supported || c.o.HoldFeatureLevel {
		return message
	}
	message = protowire.AppendTag(message, levelField, protowire.VarintType)
	return protowire.AppendVarint(message, uint64(feature.Supported))
}

// noteLevel records the announcement in a peer's raft message. It lasts as long as the
// connection, because the peer may restart as an older build.
func (c *Controller) noteLevel(s *session, m *pb.Message) {
	if c.state.Level >= feature.Supported {
		return
	}
	unknown := m.ProtoReflect().GetUnknown()
	field, kind, n := protowire.ConsumeTag(unknown)
	if n < 0 || field != levelField || kind != protowire.VarintType {
		return
	}
	value, _ := protowire.ConsumeVarint(unknown[n:]) // 0 if malformed
	if level := feature.Level(min(value, math.MaxUint32)); level != s.level {
		s.level = level
		c.news()
	}
}

// controllersLevel returns the level that every controller of the membership has
// announced, and those who hold it below this build's.
func (c *Controller) controllersLevel() (level feature.Level, behind []string) {
	level = feature.Supported
	for _, v := range c.state.Voters {
		if v.RaftID == c.raftID && !c.o.HoldFeatureLevel {
			continue
		}
		announced := feature.Base
		if p := c.peerOf(v.Node); p != nil {
			if s := c.sessions[p.in]; s != nil && s.raftID == v.RaftID {
				announced = s.level
			}
		}
		if announced < feature.Supported {
			level, behind = min(level, announced), append(behind, v.Node)
		}
	}
	return level, behind
}

// brokersLevel returns the level that every registered broker of a group has
// announced, and those who hold it below this build's.
func (c *Controller) brokersLevel(rec *Record) (level feature.Level, behind ha.IDs) {
	level = feature.Supported
	for i := range rec.Members {
		m := &rec.Members[i]
		announced := feature.Base
		if o := c.registeredLife(rec.Key, m); o != nil {
			announced = o.level
		}
		if m.Registered && announced < feature.Supported {
			level, behind = min(level, announced), append(behind, m.ID)
		}
	}
	return level, behind
}

// nextRaise returns a command that raises a level, or nil when none can rise.
func (c *Controller) nextRaise() command {
	if c.state.Level < feature.Supported {
		if level, _ := c.controllersLevel(); level > c.state.Level {
			return &raiseClusterLevel{level}
		}
	}
	if c.state.Level < feature.GroupLevels {
		return nil
	}
	for i := range c.state.Groups {
		rec := &c.state.Groups[i]
		// The first broker of a new group must not lock out older ones that start with it.
		forming := !rec.Elected() && rec.registered() < max(rec.replicas(), 1)
		if rec.Level >= feature.Supported || forming {
			continue
		}
		if level, _ := c.brokersLevel(rec); min(level, c.state.Level) > rec.Level {
			return &raiseGroupLevel{key: rec.Key, level: min(level, c.state.Level), announced: c.view(rec).Members}
		}
	}
	return nil
}

// settleLevels proposes one raise at a time and reports whether it did.
func (c *Controller) settleLevels(now node.Now) bool {
	raise := c.nextRaise()
	if raise == nil || slices.ContainsFunc(c.pending, func(p *proposal) bool { return p.cmd.kind() == raise.kind() }) {
		return false
	}
	_, ok := c.propose(now, raise, nil)
	return ok
}

// levelConditions name the members that hold a level back. They do not affect readiness.
func (c *Controller) levelConditions() (out []node.Condition) {
	const waiting = "feature level %d of %d: upgrade or start %s"
	if _, behind := c.controllersLevel(); c.state.Level < feature.Supported && len(behind) > 0 {
		detail := fmt.Sprintf(waiting, c.state.Level, feature.Supported, "(without holdFeatureLevel) controllers "+strings.Join(behind, ", "))
		out = append(out, node.Condition{Name: "feature-level", Detail: detail})
	}
	for i := range c.state.Groups {
		rec := &c.state.Groups[i]
		if _, behind := c.brokersLevel(rec); rec.Level < feature.Supported && len(behind) > 0 {
			detail := fmt.Sprintf(waiting, rec.Level, feature.Supported, "brokers "+behind.String())
			out = append(out, node.Condition{Name: "feature-level-" + rec.Group, Detail: detail})
		}
	}
	return out
}
