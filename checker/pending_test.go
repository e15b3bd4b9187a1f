package checker

import "testing"

func TestCheckPending(t *testing.T) {
	for _, c := range []struct {
		p    Pending
		want string
	}{
		{Pending{Sent: 1, Delay: 5, Visible: 6, Copies: 1, Accepted: true}, ""},
		{Pending{Sent: 1, Delay: 5, Visible: 5}, "early"},
		{Pending{Half: true, Committed: 3, Delay: 5, Visible: 7}, "early"},
		{Pending{Half: true, Committed: 3, Visible: 2}, "uncommitted"},
		{Pending{Half: true, Withdrawn: true, Visible: 2}, "uncommitted"},
		{Pending{Copies: 2}, "duplicated"},
		{Pending{Copies: 1, Withdrawn: true, Recalled: true}, "recalled"},
		{Pending{Copies: 1, Withdrawn: true}, ""},
		{Pending{Copies: 1, Changed: true}, "changed"},
		{Pending{Accepted: true}, "lost"},
		{Pending{Stored: true, Half: true}, "lost"},
		{Pending{Accepted: true, Withdrawn: true}, ""},
	} {
		got := ""
		for _, f := range CheckPending([]*Pending{&c.p}, true) {
			got += f.Name
		}
		if got != c.want {
			t.Errorf("%+v: %q, want %q", c.p, got, c.want)
		}
	}
}
