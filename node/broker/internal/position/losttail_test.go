package position

import (
	"testing"

	"lockstep/node/broker/internal/metadata"
)

// It tries every stored offset, old end, present end, fresh start, position and progress of a small queue.
func TestEveryDoubtedPull(t *testing.T) {
	const size = 6
	for end := range int64(size) {
		for oldEnd := range end + 1 {
			for stored := int64(metadata.NoOffset); stored <= end; stored++ {
				b := evidence{stored: stored, limit: max(oldEnd, stored), end: end, hasStart: true}
				for offset := range int64(size + 2) {
					for progress := int64(UnknownProgress); progress <= offset; progress++ {
						for b.start = oldEnd; b.start <= end+1; b.start++ {
							for _, b.ownLog = range []bool{false, true} {
								judgeEachPuller(t, b, offset, progress)
							}
						}
					}
				}
				if verdict, _ := judgePull(b, 1<<62, 1<<62); verdict != pass {
					t.Fatalf("%+v: a pull far ahead does not learn the end", b)
				}
			}
		}
	}
}

func judgeEachPuller(t *testing.T, b evidence, offset, progress int64) {
	for _, b.ofMember = range []bool{false, true} {
		for _, b.chosen = range []bool{false, true} {
			if wrong := misjudged(b, offset, progress); wrong != "" {
				t.Fatalf("%+v, a pull at %d with progress %d: %s", b, offset, progress, wrong)
			}
		}
	}
}

func judgePull(e evidence, offset, progress int64) (ruling, int64) {
	e.offset, e.progress = offset, progress
	r := decide(doubtedPull, e)
	if r.target == nil {
		return r.ruling, 0
	}
	return r.ruling, r.target(e)
}

func misjudged(b evidence, offset, progress int64) string {
	verdict, target := judgePull(b, offset, progress)
	again, _ := judgePull(b, target, target)
	fresh := b.ownLog && b.stored == metadata.NoOffset && progress <= 0 && offset >= b.start && offset <= b.end
	switch push := progress != metadata.NoOffset && !fresh; {
	case fresh && verdict != trust:
		return "a new group is not served"
	case offset <= b.limit && verdict != trust:
		return "a certain position is doubted"
	case !push && offset <= b.end && b.chosen && verdict != trust:
		return "a seek is undone"
	case !push && offset <= b.end && !b.ofMember && verdict != trust && verdict != pass:
		return "a tool is moved"
	case !push && !fresh && offset > b.limit && !b.chosen && verdict == trust:
		return "a consumer is trusted before its heartbeat"
	case !push && !fresh && offset > b.limit && !b.chosen && b.ofMember && (verdict != rewind || target != b.limit):
		return "a member with its own offsets skips new messages"
	case verdict == stall && (progress != UnknownProgress || b.stored != metadata.NoOffset):
		return "a consumer waits although its progress is known"
	case push && offset > b.limit && verdict != move && verdict != stall:
		return "new messages are skipped"
	case verdict != move:
		return ""
	case target > max(b.stored, progress):
		return "unconsumed messages are skipped"
	case target < max(b.stored, 0):
		return "the group is rewound"
	case again != trust:
		return "the consumer is moved again"
	}
	return ""
}
