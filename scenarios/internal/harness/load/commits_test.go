package load

import "testing"

// TestCommittedLeast: what was answered holds, but for a commit that may still be
// under way and set it back.
func TestCommittedLeast(t *testing.T) {
	c := committed{Done: 40}
	if c.Least(0) != 40 {
		t.Errorf("%d, want 40", c.Least(0))
	}
	c.doubt = []doubtful{{offset: 30, at: 5e9}, {offset: 50, at: 6e9}}
	if got := c.Least(7e9); got != 30 {
		t.Errorf("while in doubt: %d, want 30", got)
	}
	if got := c.Least(5e9 + doubtLasts); got != 40 {
		t.Errorf("when doubt is over: %d, want 40", got)
	}
}
