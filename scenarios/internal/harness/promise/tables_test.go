package promise

import "testing"

// TestRowsDiffer names the first row that only one side has.
func TestRowsDiffer(t *testing.T) {
	for _, c := range []struct {
		want, got []string
		text      string
	}{
		{[]string{"a", "b"}, []string{"a", "b"}, ""},
		{nil, nil, ""},
		{[]string{"a", "b"}, []string{"a"}, "missing: b"},
		{[]string{"a", "b"}, []string{"b"}, "missing: a"},
		{[]string{"a"}, []string{"a", "b"}, "extra: b"},
		{[]string{"b"}, []string{"a", "b"}, "extra: a"},
		{[]string{"offset g T 0: 5"}, []string{"offset g T 0: 4"}, "extra: offset g T 0: 4"},
	} {
		if got := RowsDiffer(c.want, c.got); got != c.text {
			t.Errorf("%v and %v: %q, want %q", c.want, c.got, got, c.text)
		}
	}
}
