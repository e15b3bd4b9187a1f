package inspect

import (
	"slices"
	"strings"
	"time"

	"lockstep/checker"
	"lockstep/scenarios/internal/harness"
)

// worstMoment explains a limit on a percentile or on a share of the sends, which has no instant of its own.
func worstMoment(run *harness.Run, f *checker.Finding) (worst moment, found bool) {
	sends := slices.DeleteFunc(slices.Clone(run.Queue.Sends), func(s checker.Sent) bool { return s.Op.Invoke < harness.Ready })
	switch {
	case strings.HasPrefix(f.Name, "send-p99"):
		worst = slowest(sends, "during the slowest send", func(s checker.Sent) int64 { return s.Op.Return })
	case strings.HasPrefix(f.Name, "delivery-p99"):
		worst = slowest(sends, "during the slowest delivery", func(s checker.Sent) int64 { return min(s.Read, run.World.Now()) })
	case strings.HasPrefix(f.Name, "failed-sends"):
		worst = amidFailures(sends)
	}
	return worst, worst.at > 0
}

// slowest is the middle of the longest wait of an acknowledged send.
func slowest(sends []checker.Sent, text string, end func(checker.Sent) int64) (worst moment) {
	var longest int64
	for _, s := range sends {
		if took := end(s) - s.Op.Invoke; s.Op.Status == checker.Done && took > longest {
			longest = took
			worst = moment{at: time.Duration(s.Op.Invoke + took/2), text: text, message: s.Op.Key}
		}
	}
	return worst
}

// amidFailures is when the middle one of the longest series of failed sends began.
func amidFailures(sends []checker.Sent) (worst moment) {
	series, longest := 0, 0
	for i, s := range sends {
		series++
		if s.Op.Status == checker.Done {
			series = 0
		}
		if series > longest {
			longest = series
			middle := sends[i-series/2].Op
			worst = moment{at: time.Duration(middle.Invoke), text: "amid the longest series of failed sends", message: middle.Key}
		}
	}
	return worst
}
