package hostnames

import "testing"

var oneGroup = []Holder{{"a1", 1}, {"a2", 3}, {"a3", 2}}

func check(t *testing.T, n *Names, cases map[string]string) {
	t.Helper()
	for text, want := range cases {
		got := n.In(text)
		if got != want {
			t.Errorf("%q becomes %q, want %q", text, got, want)
		}
		if again := n.In(got); again != got {
			t.Errorf("a second pass makes %q of %q", again, got)
		}
	}
}

func TestIDsBecomeHosts(t *testing.T) {
	check(t, New(oneGroup), map[string]string{
		"a1: broker 2 may be in the set":                       "a1: broker a3 may be in the set",
		"Elected group=broker-a broker=2 epoch=2 set={2 3}":    "Elected group=broker-a broker=a3 epoch=2 set={a2 a3}",
		"it waits for brokers [1 2], and for slave 3.":         "it waits for brokers [a1 a3], and for slave a2.",
		"waiting for 2 (silent), 3 (silent)":                   "waiting for a3 (silent), a2 (silent)",
		"hello self=2@1c3d17/3 epoch=2":                        "hello self=a3@1c3d17/3 epoch=2",
		"slave 2@1c3d17/3 is outdated":                         "slave a3@1c3d17/3 is outdated",
		"broker-a/3 answers\nbroker-a: member 2 is not alive":  "a2 answers\nbroker-a: member a3 is not alive",
		"c1 LeaderChanged broker=2 term=3":                     "c1 LeaderChanged leader=c2 term=3",
		"c1 MembersChanged set={1 2 4} count=2":                "c1 MembersChanged set={c1 c2 c4} count=2",
		"a1 refuses: member 3 of set {1 3} holds it as 2 of 3": "a1 refuses: member a2 of set {a1 a2} holds it as 2 of 3",
	})
}

func TestOtherNumbersStay(t *testing.T) {
	n := New(oneGroup)
	for _, text := range []string{
		"c1 votes for member 2 in term 3",
		"a1 refuses member 1's pull",
		"welcome epochs=[{1 0} {2 157034}]",
		"it became master 1.5s later, and slave 2s after that",
		"broker 7 is unknown, and broker 0 is the master",
		"waiting for 3 replicas (totalReplicas)",
		"[p0.1-2@157034]",
	} {
		if got := n.In(text); got != text {
			t.Errorf("%q becomes %q", text, got)
		}
	}
}

func TestIDsBelongToTheirGroup(t *testing.T) {
	n := New(append([]Holder{{"b1", 2}, {"b2", 1}}, oneGroup...))
	check(t, n, map[string]string{
		"b2 Following broker=2":           "b2 Following broker=b1",
		"Elected group=broker-a broker=2": "Elected group=broker-a broker=a3",
		"broker 2 lacks it":               "broker 2 lacks it",
	})
	if got, want := n.About("broker-b", "member 2 lacks it"), "member b1 lacks it"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestHostsAndIDsThatChanged(t *testing.T) {
	check(t, New([]Holder{{"a1", 1}, {"a2", 2}, {"a2", 4}, {"a3", 3}, {"a4", 3}}), map[string]string{
		"set {1 2 4}":         "set {a1 a2#2 a2#4}",
		"broker 3, set {1 3}": "broker 3, set {3 a1}",
	})
}
