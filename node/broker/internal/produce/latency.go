package produce

import (
	"time"

	"lockstep/internal/metric"
)

// latencyBuckets are the upper bounds, exclusive, of RocketMQ's putMessageDistributeTime.
var latencyBuckets = [...]time.Duration{time.Millisecond, 10 * time.Millisecond, 50 * time.Millisecond, 100 * time.Millisecond, 200 * time.Millisecond,
	500 * time.Millisecond, time.Second, 2 * time.Second, 3 * time.Second, 4 * time.Second, 5 * time.Second, 10 * time.Second}

// Latency counts stored sends since the start, by the time from reading to answering them.
type Latency struct {
	Coarse [len(latencyBuckets) + 1]int64
	Fine   [len(metric.Buckets) + 1]uint64
	Max    time.Duration
}

func (l *Latency) observe(took time.Duration) {
	i := 0
	for i < len(latencyBuckets) && took >= latencyBuckets[i] {
		i++
	}
	l.Coarse[i]++
	l.Max = max(l.Max, took)
}

// Latency returns the totals since the start.
func (pr *Service) Latency() Latency {
	l := pr.results.distribution
	for _, h := range pr.results.latency {
		for i, n := range h.Counts {
			l.Fine[i] += n
		}
	}
	return l
}
