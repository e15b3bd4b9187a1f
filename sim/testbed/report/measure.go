package report

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"lockstep/checker"
)

// Phases are when a run's trouble began and ended, in the time of its operations; 0 is
// never.
type Phases struct{ Fault, Back int64 }

// Measure fills in what clients saw, from their history and what became of their sends
// alone, so that every host measures alike: latencies, availability, and the reconciliation
// by key as shares of what was sent. The counts of sends must be in the report.
func (r *Report) Measure(ops []checker.Op, sends []checker.Sent, p Phases) {
	acked, read := map[string][]int64{}, map[string][]int64{} // by group
	for i := range ops {
		op := &ops[i]
		group, _, _ := strings.Cut(op.Queue, "/")
		switch {
		case op.Kind != checker.Send:
			read[group] = append(read[group], op.Return)
		case op.Status == checker.Done:
			acked[group] = append(acked[group], op.Return)
		}
	}
	var send, consume [3][]int64
	r.Stored = 0
	for _, s := range sends {
		phase := p.of(s.Op.Invoke)
		if s.Op.Status == checker.Done {
			send[phase] = append(send[phase], s.Op.Return-s.Op.Invoke)
		}
		if s.Read != checker.Open {
			consume[phase] = append(consume[phase], max(s.Read-s.Op.Invoke, 0))
		}
		if s.Copies > 0 {
			r.Stored++
		}
	}
	r.SendMillis, r.ConsumeMillis = latencies(send), latencies(consume)
	r.WriteGapMillis, r.ConsumeGapMillis = longestGap(acked)/1e6, longestGap(read)/1e6
	for _, o := range OpenOutages(ops) {
		if o.Kind == checker.Send {
			r.WriteGapMillis, r.WriteGapOpen = max(r.WriteGapMillis, o.Lasts.Milliseconds()), true
		} else {
			r.ConsumeGapMillis, r.ConsumeGapOpen = max(r.ConsumeGapMillis, o.Lasts.Milliseconds()), true
		}
	}
	r.Rates = r.rates()
}

// DiscountIdleTime follows Measure for a load that rests. A gap then begins only when a send waits.
func (r *Report) DiscountIdleTime(ops []checker.Op) {
	if !r.WriteGapOpen {
		r.WriteGapMillis = longestWait(ops, checker.Send) / 1e6
	}
	if !r.ConsumeGapOpen {
		r.ConsumeGapMillis = longestWait(ops, checker.Read) / 1e6
	}
}

// longestWait is the longest time between two successes of a kind in one group. It counts from the first send
// that ended after the earlier success, if that send began later still.
func longestWait(ops []checker.Op, kind checker.OpKind) (wait int64) {
	successes, sends := map[string][]int64{}, map[string][]*checker.Op{} // by group; sends are in the order of their beginnings
	for i := range ops {
		op := &ops[i]
		group, _, _ := strings.Cut(op.Queue, "/")
		if op.Kind == checker.Send {
			sends[group] = append(sends[group], op)
		}
		if op.Kind == kind && op.Status == checker.Done {
			successes[group] = append(successes[group], op.Return)
		}
	}
	for group, at := range successes { // tidy:unordered a maximum
		slices.Sort(at)
		waiting := sends[group]
		for i := 1; i < len(at); i++ {
			for len(waiting) > 0 && waiting[0].Ended <= at[i-1] {
				waiting = waiting[1:]
			}
			from := at[i-1]
			if len(waiting) > 0 && waiting[0].Invoke < at[i] {
				from = max(from, waiting[0].Invoke)
			}
			wait = max(wait, at[i]-from)
		}
	}
	return wait
}

// of is the phase of an instant: before the fault, until all was back, and after.
func (p Phases) of(at int64) int {
	switch {
	case p.Fault == 0 || at < p.Fault:
		return 0
	case p.Back == 0 || at < p.Back:
		return 1
	}
	return 2
}

func latencies(nanos [3][]int64) Latencies {
	return Latencies{Before: percentiles(nanos[0]), During: percentiles(nanos[1]), After: percentiles(nanos[2])}
}

func percentiles(nanos []int64) Percentiles {
	return Percentiles{P50: float64(checker.Percentile(nanos, 50)/1e3) / 1e3, P99: float64(checker.Percentile(nanos, 99)/1e3) / 1e3}
}

// LongestConsumerGap is the longest time between two reads of one client. A healthy consumer thus hides no other's outage.
func LongestConsumerGap(ops []checker.Op) time.Duration {
	reads := map[int][]int64{}
	for i := range ops {
		if op := &ops[i]; op.Kind == checker.Read {
			reads[op.Client] = append(reads[op.Client], op.Return)
		}
	}
	return time.Duration(longestGap(reads))
}

// longestGap is the longest time between two neighbours in one group.
func longestGap[K comparable](groups map[K][]int64) (gap int64) {
	for _, at := range groups { // tidy:unordered a maximum
		slices.Sort(at)
		for i := 1; i < len(at); i++ {
			gap = max(gap, at[i]-at[i-1])
		}
	}
	return gap
}

func (r *Report) rates() Rates {
	share := func(n int) float64 {
		if r.Sent == 0 {
			return 0
		}
		return math.Round(1e6*float64(n)/float64(r.Sent)) / 1e6
	}
	return Rates{Stored: share(r.Stored), Unknown: share(r.Unknown), Refused: share(r.Refused), Lost: share(r.Lost), Duplicates: share(r.Duplicates)}
}

// Answer puts the four questions of chapter 13.18 into words: where acknowledgements
// reach and who could lead are the caller's to say, the rest is in the report.
func (r *Report) Answer(ackReached, couldLead string) {
	var stages []string
	for _, st := range checker.Stages {
		if ms, ok := r.RTOMillis[string(st)]; ok {
			stages = append(stages, fmt.Sprintf("%s T+%.1fs", st, float64(ms)/1e3))
		}
	}
	cut := "no data was cut"
	if r.TruncatedBytes > 0 {
		cut = fmt.Sprintf("%d unproven bytes were cut; %d acknowledged messages lost, %d of them allowed", r.TruncatedBytes, r.Lost, r.LossAllowed)
	}
	r.Answers = FourAnswers{AckReached: ackReached, CouldLead: couldLead, WasCut: cut, TimeItems: strings.Join(stages, ", ")}
}

// Seconds converts nanoseconds, to the millisecond.
func Seconds(nanos int64) float64 { return float64(nanos/1e6) / 1e3 }
