package admin

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"lockstep/internal/metric"
	"lockstep/node"
)

var latencyNames = strings.Fields("<=0ms 0~10ms 10~50ms 50~100ms 100~200ms 200~500ms 500ms~1s 1~2s 2~3s 3~4s 4~5s 5~10s 10s~")

// latencyInfo adds the send and pull times of code 28. Distributions cover the shortest rate window.
func (ad *Service) latencyInfo(now node.Now, table map[string]string) {
	sample := ad.rateNow(now)
	from, to := ad.rates.before(sample, rateWindows[0]).latency, sample.latency
	var text strings.Builder
	for i, name := range latencyNames {
		fmt.Fprintf(&text, "[%s]:%d ", name, to.Coarse[i]-from.Coarse[i])
	}
	for i, n := range from.Fine {
		to.Fine[i] -= n
	}
	table["putMessageDistributeTime"] = text.String()
	table["putLatency99"], table["putLatency999"] = quantile(to.Fine[:], 990, to.Max), quantile(to.Fine[:], 999, to.Max)
	table["putMessageEntireTimeMax"] = strconv.FormatInt(to.Max.Milliseconds(), 10)
	table["getMessageEntireTimeMax"] = strconv.FormatInt(ad.consume.Served().LongestRead.Milliseconds(), 10)
}

// quantile is the bound, in milliseconds, of the bucket that holds a quantile.
func quantile(counts []uint64, permille uint64, longest time.Duration) string {
	var all, below uint64
	for _, n := range counts {
		all += n
	}
	for i, bound := range metric.Buckets {
		below += counts[i]
		if 1000*below >= permille*all {
			longest = min(longest, bound)
			break
		}
	}
	if all == 0 {
		longest = 0
	}
	return fmt.Sprintf("%d.%02d", longest.Milliseconds(), longest.Microseconds()%1000/10)
}
