package web

import (
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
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
	v := view{Usage: []survey.GroupUsage{{Group: name, Usage: health.Usage{Topics: []health.Topic{{Name: name}}, Subscriptions: []health.Subscription{{Group: name, Topic: name}},
		DeadLetters: []health.DeadLetters{{Group: name}}}}}}
	v.update(&survey.Cluster{Proxies: []*survey.Proxy{{Node: node}}, Namesrvs: []*survey.Namesrv{{Node: node}}, Controllers: []*survey.Controller{{Node: node, ID: name}},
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

// The sections are read from the source, so that a new remedy is covered too.
func TestAdviceLinksToServedRunbookSections(t *testing.T) {
	w := httptest.NewRecorder()
	handler(nil, true).ServeHTTP(w, httptest.NewRequest("GET", "http://localhost/docs/runbook.md", nil))
	files, _ := filepath.Glob("../survey/*.go")
	links := 0
	for _, file := range append(files, "status.html") {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, m := range regexp.MustCompile(`(?:(?:\."|""),\s+"|runbook\.md#)([a-z]+(?:-[a-z]+)+)"`).FindAllStringSubmatch(string(text), -1) {
			if links++; !strings.Contains(w.Body.String(), ` id="`+m[1]+`"`) {
				t.Errorf("%s: the served runbook has no section %s", file, m[1])
			}
		}
	}
	if links < 20 {
		t.Errorf("only %d links were found", links)
	}
}

func TestRatesNeedTwoAnswersOfOneBroker(t *testing.T) {
	var v view
	for i, c := range []struct {
		addr    string
		traffic *health.Traffic
		want    *survey.Rates
	}{
		{"b1", &health.Traffic{Sent: 100}, nil},
		{"b1", &health.Traffic{Sent: 300, Consumed: 50}, &survey.Rates{Sent: 100, Consumed: 25}},
		{"b1", &health.Traffic{Sent: 5, Consumed: 60}, nil}, // restarted
		{"b2", &health.Traffic{Sent: 900, Consumed: 900}, nil},
		{"b2", nil, nil},
	} {
		v.updateUsage([]survey.GroupUsage{{Node: survey.Node{Addr: c.addr}, Usage: health.Usage{Traffic: c.traffic}}}, time.Unix(int64(2*i), 0))
		if got := v.Usage[0].Rates; (got == nil) != (c.want == nil) || got != nil && *got != *c.want {
			t.Errorf("answer %d: %v, want %v", i, got, c.want)
		}
	}
}

func TestManualIsServedWithItsPictures(t *testing.T) {
	h := handler(nil, true)
	get := func(name string) *httptest.ResponseRecorder {
		w := httptest.NewRecorder()
		h.ServeHTTP(w, httptest.NewRequest("GET", "http://localhost/docs/"+name, nil))
		return w
	}
	pictures := regexp.MustCompile(`<img src="([^"]+)"`).FindAllStringSubmatch(get("concepts.md").Body.String(), -1)
	if len(pictures) < 2 || !strings.Contains(get("README.md").Body.String(), `href="concepts.md"`) {
		t.Errorf("the concepts page has the pictures %v, or the index does not link to it", pictures)
	}
	for _, m := range pictures {
		if w := get(m[1]); w.Code != 200 || !strings.HasPrefix(w.Header().Get("Content-Type"), "image/svg+xml") {
			t.Errorf("%s: %d, %s", m[1], w.Code, w.Header().Get("Content-Type"))
		}
	}
}
