package checker

import (
	"slices"
	"testing"
)

func TestHeadline(t *testing.T) {
	goodput := Finding{Judge: "overload", Name: "goodput", At: 34}
	refused := Finding{Judge: "queue", Name: "refused-appears", At: 7}
	unsynced := Finding{Judge: "promise", Name: "append-not-durable", At: 20}
	stale := Finding{Judge: "plan", Name: "stale", At: 1}
	for name, c := range map[string]struct{ first, second Finding }{
		"safety before speed":          {refused, goodput},
		"later safety before liveness": {unsynced, Finding{Judge: "liveness", Name: "starved", At: 3}},
		"untimed safety before speed":  {Finding{Judge: "queue", Name: "duplicated"}, goodput},
		"safety before a late answer":  {unsynced, Finding{Judge: "promise", Name: "pull-not-woken", At: 3}},
		"the earlier safety":           {refused, unsynced},
		"the earlier liveness":         {Finding{Judge: "liveness", Name: "starved", At: 3}, goodput},
		"a loss before its send":       {unsynced, Finding{Judge: "queue", Name: "lost", At: 3}},
		"a time before none":           {unsynced, Finding{Judge: "queue", Name: "gap"}},
		"liveness before an assertion": {goodput, Finding{Judge: "assertion", Name: "rto", At: 30}},
		"any violation before a miss":  {Finding{Judge: "assertion", Name: "rto", At: 30}, Finding{Judge: "overload", Name: "goodput", At: 3, Miss: true}},
		"anything before a stale plan": {goodput, stale},
	} {
		for _, found := range [][]Finding{{c.first, c.second}, {c.second, c.first}} {
			if got, want := Headline(found), slices.Index(found, c.first); got != want {
				t.Errorf("%s: finding %d of %v, want %d", name, got, found, want)
			}
		}
	}
	if got := Headline([]Finding{stale}); got != -1 {
		t.Errorf("a stale plan alone gives %d", got)
	}
}
