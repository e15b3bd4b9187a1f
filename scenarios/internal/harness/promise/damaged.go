package promise

import (
	"maps"

	"lockstep/internal/ha"
	"lockstep/scenarios/internal/harness/judge"
	"lockstep/scenarios/internal/harness/setup"
	"lockstep/sim"
	"lockstep/storage"
	"lockstep/storage/vfs"
)

// damagedSegments lists the segments of a log that are damaged, or were when they were deleted. It maps
// the start of each to its file. A disk forgets the damage of a deleted file, so it is noted before each disk operation.
type damagedSegments map[ha.LogOffset]string

var _ sim.IssueObserver = (*Watch)(nil)

// OnIssue notes a broker's damaged segments.
func (w *Watch) OnIssue(name string, _ *storage.Op) {
	if setup.IsBroker(name) {
		w.broker(name).damaged.note(w.nodes.Disk(name))
	}
}

func (s *damagedSegments) note(disk *vfs.Mem) {
	if len(*s) == 0 && disk.Sound() {
		return
	}
	if *s == nil {
		*s = damagedSegments{}
	}
	maps.DeleteFunc(*s, func(_ ha.LogOffset, file string) bool {
		_, exists := disk.CachedAt(file, 0, 1)
		return exists
	})
	for _, scar := range disk.Scars("commitlog") {
		(*s)[judge.OffsetOf(scar)-ha.LogOffset(scar.Off)] = scar.File
	}
}

// tookCheckpoint reports whether a log that now begins at first has lost the checkpoint at base with a damaged
// segment (R9). A log has no holes, so that is the checkpoint's own segment or a later one.
func (s *damagedSegments) tookCheckpoint(base, first, segmentBytes ha.LogOffset) bool {
	for start := range *s { // tidy:unordered any one decides
		if base < start+segmentBytes && start < first {
			return true
		}
	}
	return false
}
