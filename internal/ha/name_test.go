package ha

import (
	"testing"

	"pgregory.net/rapid"
)

func TestBrokerNamesReadBack(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		group, id := rapid.StringN(1, 20, -1).Draw(t, "group"), BrokerID(rapid.Int32Min(0).Draw(t, "id"))
		if g, n, ok := ParseBrokerName(BrokerName(group, id)); !ok || g != group || n != id {
			t.Fatalf("%q, %d, %v", g, n, ok)
		}
	})
	for _, name := range []string{"", "1", "/1", "a/", "a/-1", "a/b", "a/99999999999"} {
		if _, _, ok := ParseBrokerName(name); ok {
			t.Errorf("%q is taken for a broker's name", name)
		}
	}
}
