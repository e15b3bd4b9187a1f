package admin

import (
	"context"
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

func TestScrapeTime(t *testing.T) {
	for stated, want := range map[string]time.Duration{
		"":      defaultScrapeTime,
		"soon":  defaultScrapeTime,
		"-1":    defaultScrapeTime,
		"NaN":   defaultScrapeTime,
		"0.001": writeTime,
		"29.5":  29500 * time.Millisecond,
		"1e300": maxScrapeTime,
		"Inf":   maxScrapeTime,
	} {
		if got := scrapeTime(http.Header{timeoutHeader: {stated}}); got != want {
			t.Errorf("%q gives %v, want %v", stated, got, want)
		}
	}
}

// deadlineRecorder is a response that notes its write deadlines.
type deadlineRecorder struct {
	*httptest.ResponseRecorder
	deadlines []time.Time
}

func (r *deadlineRecorder) SetWriteDeadline(t time.Time) error {
	r.deadlines = append(r.deadlines, t)
	return nil
}

// The clock of synctest stands still, so the deadlines are exact.
func TestScrapeGetsItsTimeAndAStalledWriteLess(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var gatherUntil time.Time
		handler := scrapeHandler(func(ctx context.Context) prometheus.Gatherer {
			gatherUntil, _ = ctx.Deadline()
			reg := prometheus.NewRegistry()
			reg.MustRegister(prometheus.NewGauge(prometheus.GaugeOpts{Name: "g"}))
			return reg
		})
		for stated, want := range map[string]struct{ scrape, write time.Duration }{
			"60": {time.Minute, stallTime},
			"5":  {5 * time.Second, 5 * time.Second},
		} {
			request := httptest.NewRequest(http.MethodGet, "/metrics", nil)
			request.Header.Set(timeoutHeader, stated)
			answer := &deadlineRecorder{ResponseRecorder: httptest.NewRecorder()}
			handler.ServeHTTP(answer, request)
			if got := time.Until(gatherUntil); got != want.scrape {
				t.Errorf("%s s: the node gets %v, want %v", stated, got, want.scrape)
			}
			if got := time.Until(answer.deadlines[0]); got != want.scrape {
				t.Errorf("%s s: the connection gets %v, want %v", stated, got, want.scrape)
			}
			if got := time.Until(answer.deadlines[len(answer.deadlines)-1]); got != want.write {
				t.Errorf("%s s: a write gets %v, want %v", stated, got, want.write)
			}
		}
	})
}

func TestScrapesBeyondTheLimitAreRefused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		release := make(chan struct{})
		handler := scrapeHandler(func(context.Context) prometheus.Gatherer {
			<-release
			return prometheus.NewRegistry()
		})
		scrape := func() int {
			answer := httptest.NewRecorder()
			handler.ServeHTTP(answer, httptest.NewRequest(http.MethodGet, "/metrics", nil))
			return answer.Code
		}
		for range maxScrapes {
			go scrape()
		}
		synctest.Wait()
		if got := scrape(); got != http.StatusServiceUnavailable {
			t.Errorf("one more scrape got %d", got)
		}
		close(release)
		synctest.Wait()
		if got := scrape(); got != http.StatusOK {
			t.Errorf("a later scrape got %d", got)
		}
	})
}
