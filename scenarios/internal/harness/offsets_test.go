package harness

import (
	"testing"

	"lockstep/internal/ha"
	"lockstep/scenarios/internal/harness/setup"
)

// TestOffsetsAfterUncleanElection: an unclean election excuses what it lost, and nothing else.
func TestOffsetsAfterUncleanElection(t *testing.T) {
	corrupted(t, func(r *Run) {
		group, master := GroupName(0), r.One("@master/a")
		told := r.Load.Offsets[r.Load.QueueName(group, Topic, 0)]
		kept, _, _ := r.BrokerAt(master).ConsumerOffset(setup.WatchGroup, Topic, 0)
		if kept <= 1 {
			t.Fatalf("the master knows offset %d", kept)
		}
		for _, step := range []struct {
			name             string
			commit           int64 // answered before the election; 0 none
			elected, serving ha.MasterEpoch
			unclean          bool
			owed             int64
			lost             bool
		}{
			{"an unclean election loses a commit", kept + 40, 2, 2, true, kept, false},
			{"the next master owes only the rest", 0, 3, 3, false, kept, false},
			{"an unclean election promises nothing new", kept - 1, 4, 4, true, kept - 1, false},
			{"a commit of the unclean epoch is lost", kept + 1, 5, 5, false, kept + 1, true},
			{"a replaced master excuses nothing", 0, 7, 6, true, kept + 1, false},
			{"so the commit is still owed", 0, 8, 8, false, kept + 1, true},
		} {
			if step.commit != 0 {
				told.Done = step.commit
			}
			rec := r.Truth.Refresh(group)
			rec.Epoch, rec.Unclean = step.elected, step.unclean
			r.Findings = nil
			r.offsets.CheckOffsets(group, master, step.serving)
			lost := len(r.Findings) > 0
			if lost != step.lost || lost && r.Findings[0].Name != "offset-lost" || told.Done != step.owed {
				t.Errorf("%s: findings %v, offset %d owed; want lost %v, %d owed", step.name, r.Findings, told.Done, step.lost, step.owed)
			}
		}
	})
}
