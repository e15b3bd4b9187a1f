package report

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"lockstep/checker"
)

// Percent is a share from 0 to 100.
type Percent float64

// ParsePercent reads "5%" or "0.5 %".
func ParsePercent(text string) (Percent, error) {
	number, hasSign := strings.CutSuffix(strings.TrimSpace(text), "%")
	value, err := strconv.ParseFloat(strings.TrimSpace(number), 64)
	inRange := value >= 0 && value <= 100 // NaN is not
	if err != nil || !hasSign || !inRange {
		return 0, fmt.Errorf("write a share from 0%% to 100%%, such as 5%%")
	}
	return Percent(value), nil
}

// String is the share as ParsePercent reads it, to four digits.
func (p Percent) String() string {
	rounded, _ := strconv.ParseFloat(fmt.Sprintf("%.4g", float64(p)), 64) // it was just printed
	return strconv.FormatFloat(rounded, 'f', -1, 64) + "%"
}

// Service is what clients got for the sends that began after the warm-up.
type Service struct {
	Sends int `json:"sends"`
	// Failed is the share that was refused, or whose outcome is unknown. A one-way send counts only if it is lost.
	Failed Percent `json:"failedPercent"`
	// Unknown is the share whose outcome is unknown.
	Unknown Percent `json:"unknownPercent,omitempty"`
	// SendP99 is of the acknowledged ones, and DeliveryP99 from their beginning to their first delivery.
	// A message that was never delivered waits until the end of the run.
	SendP99     time.Duration `json:"sendP99Nanos"`
	DeliveryP99 time.Duration `json:"deliveryP99Nanos"`
	// From and Until are the times of the run between which those sends began.
	From  time.Duration `json:"fromNanos,omitempty"`
	Until time.Duration `json:"untilNanos,omitempty"`
}

// ServiceOf measures the sends that began in [from, end].
func ServiceOf(sends []checker.Sent, from, end int64) (s Service) {
	var answers, deliveries []int64
	failed, unknown := 0, 0
	for _, send := range sends {
		op := send.Op
		if op.Invoke < from {
			continue
		}
		s.Sends++
		if send.Failed() {
			failed++
		}
		if op.Status == checker.Unknown && !op.OneWay {
			unknown++
		}
		if op.Status != checker.Done {
			continue
		}
		delivered := send.Read
		if delivered == checker.Open {
			delivered = end
		}
		answers, deliveries = append(answers, op.Return-op.Invoke), append(deliveries, max(delivered-op.Invoke, 0))
	}
	if s.Sends > 0 {
		s.Failed = Percent(100 * float64(failed) / float64(s.Sends))
		s.Unknown = Percent(100 * float64(unknown) / float64(s.Sends))
	}
	s.SendP99, s.DeliveryP99 = time.Duration(checker.Percentile(answers, 99)), time.Duration(checker.Percentile(deliveries, 99))
	return s
}

// Measured reports whether any send was acknowledged. Without one the percentiles say nothing.
func (s Service) Measured() bool { return s.Sends > 0 && s.Failed < 100 }

// Span says in words which sends the figures cover.
func (s Service) Span() string {
	return fmt.Sprintf("the figures cover the sends from %.1fs to %.1fs", s.From.Seconds(), s.Until.Seconds())
}
