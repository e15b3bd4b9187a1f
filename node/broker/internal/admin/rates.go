package admin

import (
	"fmt"
	"strings"
	"time"

	"lockstep/node"
	"lockstep/node/broker/internal/fifo"
	"lockstep/node/broker/internal/produce"
)

// rates remembers totals of the last minutes, for the rates that tools show. It
// needs no timer: a total changes only in a call that ends in Settle.
type rates struct {
	samples fifo.Queue[rateSample]
	next    node.Time // no sample before
}

// rateSample is what had been stored and delivered at an instant, messages.
type rateSample struct {
	at            node.Time
	put, sent     int64
	found, missed int64 // pulls
	timers        timerTotals
	latency       produce.Latency
}

// rateWindows are those of RocketMQ's text, the longest last.
var rateWindows = [...]time.Duration{10 * time.Second, time.Minute, 10 * time.Minute}

// note takes a sample when the last one is a second old.
func (r *rates) note(s rateSample) {
	if s.at < r.next {
		return
	}
	r.next = s.at.Add(time.Second)
	all := &r.samples
	all.Push(s)
	for all.Len() > 1 && all.At(all.First+1).at.Add(rateWindows[2]) <= s.at {
		all.Pop()
	}
}

// text is a total's growth a second over each window up to s, blank-separated.
func (r *rates) text(s rateSample, total func(s *rateSample) int64) string {
	var out []string
	for _, window := range rateWindows {
		from := r.before(s, window)
		out = append(out, rateText(total(&s)-total(from), s.at.Sub(from.at)))
	}
	return strings.Join(out, " ")
}

// before returns the sample at the start of the window that ends with s.
func (r *rates) before(s rateSample, window time.Duration) *rateSample {
	r.note(s)
	i := r.samples.Next - 1
	for i > r.samples.First && r.samples.At(i).at.Add(window) > s.at {
		i--
	}
	return r.samples.At(i)
}

func rateText(growth int64, period time.Duration) string {
	hundredths := growth * 100_000 / max(period.Milliseconds(), 1000)
	return fmt.Sprintf("%d.%02d", hundredths/100, hundredths%100)
}

// rateNow is the sample of this instant.
func (ad *Service) rateNow(now node.Now) rateSample {
	served := ad.consume.Served()
	return rateSample{now.Mono, ad.produce.Sent().Sends, served.Pulled, served.Found, served.Missed, ad.timerTotals(), ad.produce.Latency()}
}
