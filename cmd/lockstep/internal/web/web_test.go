package web

import (
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"lockstep/cmd/lockstep/internal/survey"
	"lockstep/internal/health"
	"lockstep/internal/page"
)

func TestNamesStayText(t *testing.T) {
	const name = `"><marquee>`
	node := survey.Node{Addr: name, Error: name}
	v := view{Usage: []survey.GroupUsage{{Group: name, Usage: health.Usage{Topics: []health.Topic{{Name: name}}, Subscriptions: []health.Subscription{{Group: name, Topic: name}}}}}}
	v.update(&survey.Cluster{Namesrvs: []*survey.Namesrv{{Node: node}}, Controllers: []*survey.Controller{{Node: node, ID: name}},
		Groups: []*survey.Group{{Cluster: name, Name: name, Verdict: health.Assess(), Brokers: []*survey.Broker{{Node: node}}}}}, time.Time{})
	var html strings.Builder
	if err := page.New(content).Execute(&html, &v); err != nil || strings.Contains(html.String(), "<marquee") || !strings.Contains(html.String(), "&lt;marquee") {
		t.Errorf("%v\n%s", err, &html)
	}
}

func TestHistoryHoldsOnlyRecentChanges(t *testing.T) {
	var v view
	for i := range 4 * maxChanges {
		state := []health.State{health.Healthy, health.Slow}[i/2%2]
		v.update(&survey.Cluster{Groups: []*survey.Group{{Verdict: health.Verdict{State: state}}}}, time.Unix(int64(i), 0))
		if len(v.Changes) != min(i/2+1, maxChanges) || v.Changes[0].State != state {
			t.Fatalf("after survey %d: %v", i, v.Changes)
		}
	}
}

func TestHandlerIsReadOnlyAndLocal(t *testing.T) {
	h := handler(func() *rendered { return &rendered{} }, true)
	for request, want := range map[string]int{"GET http://localhost:1/": 200, "GET http://[::1]:1/status.json": 200,
		"POST http://localhost/": 405, "GET http://localhost/other": 404, "GET http://other.invalid/": 403} {
		method, target, _ := strings.Cut(request, " ")
		w := httptest.NewRecorder()
		if h.ServeHTTP(w, httptest.NewRequest(method, target, nil)); w.Code != want {
			t.Errorf("%s: %d, want %d", request, w.Code, want)
		}
	}
}
