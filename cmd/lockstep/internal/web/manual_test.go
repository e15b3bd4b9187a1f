package web

import (
	"net/http"
	"net/http/httptest"
	"net/url"
	"regexp"
	"strings"
	"testing"
)

// releasedPages are the names that releases have served below /docs.
const releasedPages = `
README admin backup benchmarks budgets chaos concepts configuration containers deploy differences
drill-files drills election-rule elections failure-matrix fault-model formats glossary install
judges kubernetes mechanisms messages migration modes monitoring performance protocol proxy recovery
requests runbook search searches security simtest simulator storage tutorial-bug tutorial-cluster
tutorial-simtest upgrades`

// printedByReleases are the links that released binaries and alert rules show their users.
var printedByReleases = []string{
	"admin.md#changing-and-recovering-a-cluster",
	"configuration.md",
	"configuration.md#warnings",
	"differences.md#mqadmin",
	"drill-files.md",
	"drills.md#drill-files",
	"failure-matrix.md",
	"fault-model.md",
	"messages.md#where-messages-wait",
	"migration.md#pending-messages",
	"migration.md#what-a-store-may-contain",
	"modes.md",
	"monitoring.md",
	"recovery.md",
	"runbook.md",
	"runbook.md#a-certificate-expires-or-a-reload-fails",
	"runbook.md#a-disk-is-full-slow-or-damaged",
	"runbook.md#a-disk-is-filling",
	"runbook.md#a-group-has-no-master-or-takes-no-sends",
	"runbook.md#a-slave-lags",
	"runbook.md#a-slaves-host-dies",
	"runbook.md#consumers-lag",
	"runbook.md#dead-letters-pile-up",
	"runbook.md#first-steps",
	"runbook.md#sends-fail-or-are-slow",
	"runbook.md#the-controller-leader-dies",
	"runbook.md#the-controllers-lose-their-quorum",
	"runbook.md#the-master-is-cut-off-from-the-controllers",
	"runbook.md#the-masters-disk-is-destroyed",
	"runbook.md#the-masters-process-exits",
	"runbook.md#transactions-are-discarded",
	"search.md",
	"security.md",
	"simulator.md#random-worlds",
	"simulator.md#strict-worlds",
}

// openPage requests a page of the manual, and follows one redirect. It returns the last address and its answer.
func openPage(h http.Handler, name string) (*url.URL, *httptest.ResponseRecorder) {
	at := &url.URL{Scheme: "http", Host: "localhost", Path: "/docs/"}
	follow := func(link string) *httptest.ResponseRecorder {
		at = at.ResolveReference(&url.URL{Path: link})
		w := httptest.NewRecorder()
		h.ServeHTTP(w, httptest.NewRequest(http.MethodGet, at.String(), nil))
		return w
	}
	w := follow(name)
	if w.Code == http.StatusFound {
		w = follow(w.Header().Get("Location"))
	}
	return at, w
}

// A browser keeps the section's name across a redirect, so the new page must have that section.
func TestLinksOfReleasesResolve(t *testing.T) {
	h := handler(nil, true)
	for _, link := range printedByReleases {
		name, section, _ := strings.Cut(link, "#")
		at, w := openPage(h, name)
		hasSection := section == "" || strings.Contains(w.Body.String(), ` id="`+section+`"`)
		if w.Code != http.StatusOK || !hasSection {
			t.Errorf("a release prints %s, which is gone: %s has status %d, or lacks the section", link, at, w.Code)
		}
	}
}

func TestReleasedPagesAreServed(t *testing.T) {
	h := handler(nil, true)
	linkBack := regexp.MustCompile(`href="([^"]*)">Status page</a> ·`)
	for name := range strings.FieldsSeq(releasedPages) {
		at, w := openPage(h, name+".md")
		if w.Code != http.StatusOK || !strings.Contains(w.Body.String(), "<h1") {
			t.Errorf("%s leads to %s, which is no page: status %d", name, at, w.Code)
			continue
		}
		back := linkBack.FindStringSubmatch(w.Body.String())
		if back == nil || at.ResolveReference(&url.URL{Path: back[1]}).Path != "/" {
			t.Errorf("%s does not link back to the status page: %q", at, back)
		}
	}
}
