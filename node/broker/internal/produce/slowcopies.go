package produce

import (
	"time"

	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/broker/internal/replog"
)

// The C++ client closes its connection when a send-back takes 3 s. It is then moved back (Q11), and may fail the same message
// again. While replication is that slow, it would never get further. So a master remembers its slow copies, and answers
// a repeat at once. Others are forgotten, because a message that fails again after a reset is owed a new retry.

const (
	slowCopyTime   = 500 * time.Millisecond // A proxy may have used up the rest of the client's time.
	slowCopyMemory = 10 * time.Minute
	maxSlowCopies  = 1 << 16 // Beyond it, all are forgotten.
)

type copyKey struct {
	group    string
	original ha.LogOffset
}

type slowCopy struct {
	end        ha.LogOffset
	generation uint32
	stored     node.Time
}

func (pr *Service) noteCopy(now node.Now, b *replog.SendBack, end ha.LogOffset) {
	if pr.slowCopies == nil || len(pr.slowCopies) >= maxSlowCopies {
		pr.slowCopies = map[copyKey]slowCopy{}
	}
	pr.slowCopies[copyKey{b.Group, b.Log}] = slowCopy{end: end, generation: pr.log.Generation(), stored: now.Mono}
}

// earlierCopy reports a slow copy that is still in the log. b may be nil.
func (pr *Service) earlierCopy(now node.Now, b *replog.SendBack) (stored, confirmed bool) {
	if b == nil {
		return false, false
	}
	c, known := pr.slowCopies[copyKey{b.Group, b.Log}]
	stored = known && c.generation == pr.log.Generation() && now.Mono.Sub(c.stored) < slowCopyMemory
	return stored, stored && c.end <= pr.log.Confirm()
}

// endSendBack comes before the answer to a send-back that has waited for its copy.
func (pr *Service) endSendBack(now node.Now, b *replog.SendBack, v replog.Verdict) {
	switch k := (copyKey{b.Group, b.Log}); {
	case v != replog.Proven: // A successor may cut the copy.
		pr.consume.SendBackFailed(b)
	case now.Mono.Sub(pr.slowCopies[k].stored) < slowCopyTime:
		delete(pr.slowCopies, k)
	}
}
