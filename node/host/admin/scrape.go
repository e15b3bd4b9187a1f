package admin

import (
	"context"
	"fmt"
	"net/http"
	"strconv"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"
)

const (
	// timeoutHeader is how Prometheus states its scrape_timeout.
	timeoutHeader = "X-Prometheus-Scrape-Timeout-Seconds"
	// defaultScrapeTime is Prometheus' default, and applies to clients that state nothing.
	defaultScrapeTime = 10 * time.Second
	maxScrapeTime     = 5 * time.Minute
	// stallTime ends a scrape whose client takes nothing, however long it has offered to wait.
	stallTime = 10 * time.Second
)

// scrapeTime is how long the client of a request waits for its metrics.
func scrapeTime(h http.Header) time.Duration {
	seconds, err := strconv.ParseFloat(h.Get(timeoutHeader), 64)
	if stated := err == nil && seconds > 0; !stated {
		return defaultScrapeTime
	}
	return max(writeTime, time.Duration(min(seconds, maxScrapeTime.Seconds())*float64(time.Second)))
}

// scrapeHandler serves up to maxScrapes scrapes at once. The context of source ends with the scrape's time.
func scrapeHandler(source func(context.Context) prometheus.Gatherer) http.Handler {
	running := make(chan struct{}, maxScrapes)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		select {
		case running <- struct{}{}:
			defer func() { <-running }()
		default:
			http.Error(w, fmt.Sprintf("%d scrapes are under way: try again later", maxScrapes), http.StatusServiceUnavailable)
			return
		}
		answer := &scrapeWriter{ResponseWriter: w, end: time.Now().Add(scrapeTime(r.Header))}
		answer.allowUntil(answer.end)
		// A client that hangs up keeps its place, because the node goes on with its scrape.
		ctx, cancel := context.WithDeadline(context.WithoutCancel(r.Context()), answer.end)
		defer cancel()
		promhttp.HandlerFor(source(ctx), promhttp.HandlerOpts{}).ServeHTTP(answer, r)
	})
}

// scrapeWriter gives each write stallTime, up to the end of the scrape.
type scrapeWriter struct {
	http.ResponseWriter
	end time.Time
}

func (w *scrapeWriter) Write(p []byte) (int, error) {
	w.allowUntil(time.Now().Add(min(stallTime, time.Until(w.end))))
	return w.ResponseWriter.Write(p)
}

func (w *scrapeWriter) allowUntil(t time.Time) {
	_ = http.NewResponseController(w.ResponseWriter).SetWriteDeadline(t) // the next write reports a closed connection
}
