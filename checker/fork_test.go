package checker

import (
	"testing"

	"lockstep/internal/ha"
)

// A message on a deposed master's branch is lost, however old it is. Only the policy can
// allow that.
func TestForkedMessageDoesNotExpire(t *testing.T) {
	for _, c := range []struct {
		count         int
		fork          ha.LogOffset
		lost, allowed int
	}{{1, 0, 1, 1}, {2, 0, 1, 0}, {2, 200, 0, 0}} {
		w, l := acknowledged(Policy{Count: c.count, Min: 1, Class: ha.ClassDurable, Reserved: 8e9}, true)
		w.min = 4096
		l.Promoted(Promotion{Group: "g", Master: 3, Epoch: 2, At: 20e9, Epochs: ha.Epochs{{Epoch: 1}, {Epoch: 2, Start: c.fork}}})
		if n := l.Counts; n.Lost != c.lost || n.LossAllowed != c.allowed || n.Expired != 1-c.lost {
			t.Errorf("%+v: counted %+v", c, n)
		}
	}
}
