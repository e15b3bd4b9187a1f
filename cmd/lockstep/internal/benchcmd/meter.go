package benchcmd

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"math"
	"sync"
	"time"
)

const (
	bucketGrowth = 1.01 // latencies are kept to 1 %
	buckets      = 3000 // up to 2.5 hours
	stallLimit   = 2 * time.Minute
)

// meter counts what succeeds after the warm-up, in constant memory.
type meter struct {
	mu         sync.Mutex
	from, last time.Time
	latencies  [buckets]int64
	samples    int64
	messages   int64
	errors     int64
	firstError string
	gap        time.Duration
}

func newMeter(from time.Time) *meter { return &meter{from: from, last: from} }

func (m *meter) record(began, now time.Time, messages int64) {
	if now.Before(m.from) {
		return
	}
	bucket := min(buckets-1, int(math.Log(float64(max(1, now.Sub(began))))/math.Log(bucketGrowth)))
	m.mu.Lock()
	defer m.mu.Unlock()
	m.latencies[bucket]++
	m.samples++
	m.messages += messages
	if now.After(m.last) {
		m.gap, m.last = max(m.gap, now.Sub(m.last)), now
	}
}

func (m *meter) fail(err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.errors++
	m.firstError = cmp.Or(m.firstError, err.Error())
}

// stalled returns an error once nothing has succeeded for stallLimit.
func (m *meter) stalled(now time.Time) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if now.Sub(m.last) < stallLimit {
		return nil
	}
	return fmt.Errorf("nothing succeeded for %v: check the cluster", stallLimit)
}

type millis float64

// result is the output of a run. Latencies are those of sends, pulls or deliveries.
type result struct {
	Messages   int64   `json:"messages"`
	PerSecond  float64 `json:"perSecond"`
	P50        millis  `json:"p50Millis"`
	P99        millis  `json:"p99Millis"`
	Max        millis  `json:"maxMillis"`
	LongestGap millis  `json:"longestGapMillis"`
	Errors     int64   `json:"errors"`
	FirstError string  `json:"firstError,omitempty"`
}

func (m *meter) result(end time.Time) result {
	m.mu.Lock()
	defer m.mu.Unlock()
	return result{Messages: m.messages, PerSecond: float64(m.messages) / max(1, end.Sub(m.from)).Seconds(),
		P50: m.quantile(0.5), P99: m.quantile(0.99), Max: m.quantile(1),
		LongestGap: millis(max(m.gap, end.Sub(m.last))) / 1e6, Errors: m.errors, FirstError: m.firstError}
}

func (m *meter) quantile(q float64) millis {
	rank := int64(math.Ceil(q * float64(m.samples)))
	for bucket, n := range &m.latencies {
		if rank -= n; n > 0 && rank <= 0 {
			return millis(math.Round(math.Pow(bucketGrowth, float64(bucket)+0.5)) / 1e6)
		}
	}
	return 0
}

func (r result) print(w io.Writer, asJSON bool) error {
	if asJSON {
		return json.NewEncoder(w).Encode(r)
	}
	_, err := fmt.Fprintf(w, "%d messages, %.0f a second; p50 %.2f ms, p99 %.2f ms, max %.1f ms; longest gap %.0f ms; %d errors\n",
		r.Messages, r.PerSecond, r.P50, r.P99, r.Max, r.LongestGap, r.Errors)
	if err == nil && r.Errors > 0 {
		_, err = fmt.Fprintf(w, "first error: %q\n", r.FirstError)
	}
	return err
}
