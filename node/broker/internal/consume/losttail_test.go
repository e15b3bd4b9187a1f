package consume

import (
	"testing"

	"lockstep/node/broker/internal/metadata"
)

// It tries every stored offset, old end, present end, position and progress of a small queue.
func TestEveryDoubtedPull(t *testing.T) {
	const size = 6
	for end := range int64(size) {
		for oldEnd := range end + 1 {
			for stored := int64(metadata.NoOffset); stored <= end; stored++ {
				b := queueBounds{stored: stored, limit: max(oldEnd, stored), end: end}
				for offset := range int64(size + 2) {
					for progress := int64(metadata.NoOffset); progress <= offset; progress++ {
						if wrong := misjudged(b, offset, progress); wrong != "" {
							t.Fatalf("%+v, a pull at %d with progress %d: %s", b, offset, progress, wrong)
						}
					}
				}
				if verdict, _ := judgePull(b, 1<<62, 1<<62); verdict != passPull {
					t.Fatalf("%+v: a pull far ahead does not learn the end", b)
				}
			}
		}
	}
}

func misjudged(b queueBounds, offset, progress int64) string {
	verdict, target := judgePull(b, offset, progress)
	again, _ := judgePull(b, target, target)
	fresh := b.stored == metadata.NoOffset && progress <= 0
	switch push := progress != metadata.NoOffset && !fresh; {
	case fresh && verdict == movePull:
		return "a new group is moved"
	case offset <= b.limit && verdict != trustPull:
		return "a certain position is doubted"
	case !push && offset <= b.end && verdict != trustPull:
		return "a seek is undone"
	case push && offset > b.limit && verdict != movePull:
		return "new messages are skipped"
	case verdict != movePull:
		return ""
	case target > max(b.stored, progress):
		return "unconsumed messages are skipped"
	case target < b.stored:
		return "the group is rewound"
	case again != trustPull:
		return "the consumer is moved again"
	}
	return ""
}
