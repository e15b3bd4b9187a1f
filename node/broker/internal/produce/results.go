package produce

import (
	"time"

	"lockstep/internal/metric"
	"lockstep/node/broker/internal/replog"
	"lockstep/node/wire"
)

// status classifies the answer to a send.
type status uint8

const (
	statusOK           = status(replog.Proven)
	statusDiskTimeout  = status(replog.DiskTimeout)
	statusSlaveTimeout = status(replog.SlaveTimeout)
)

const (
	statusTooFewReplicas = statusSlaveTimeout + 1 + iota
	statusUnavailable
	statusRejected
)

var statusNames = [...]string{
	statusOK: "SEND_OK", statusDiskTimeout: "FLUSH_DISK_TIMEOUT", statusSlaveTimeout: "FLUSH_SLAVE_TIMEOUT",
	statusTooFewReplicas: "IN_SYNC_REPLICAS_NOT_ENOUGH", statusUnavailable: "SERVICE_NOT_AVAILABLE", statusRejected: "REJECTED",
}

// results counts the answers to sends.
type results struct {
	counts  [len(statusNames)]int64
	latency [statusSlaveTimeout + 1]metric.Histogram
}

func (r *results) stored(v replog.Verdict, took time.Duration) {
	r.counts[v]++
	r.latency[v].Observe(took)
}

func (r *results) refused(why *replog.Refusal) {
	switch {
	case why.Remark == wire.RemarkNotEnoughReplicas || why.Code == wire.CodeSlaveNotAvailable:
		r.counts[statusTooFewReplicas]++
	case why.Code == wire.CodeServiceNotAvailable || why.Code == wire.CodeSystemBusy:
		r.counts[statusUnavailable]++
	default:
		r.counts[statusRejected]++
	}
}

// Acknowledged counts the SEND_OK answers since the start.
func (pr *Service) Acknowledged() int64 { return pr.results.counts[statusOK] }

// AddMetrics adds the send results.
func (pr *Service) AddMetrics(s *metric.Samples) {
	for i, name := range statusNames {
		labels := metric.Group(pr.o.BrokerClusterName, pr.o.BrokerName, metric.Label{Name: "status", Value: name})
		s.Add("broker_sends_total", "Send requests by result.", float64(pr.results.counts[i]), labels...)
		if i < len(pr.results.latency) {
			s.AddHistogram("broker_send_duration_seconds", "Time from reading a stored send to answering it.", pr.results.latency[i], labels...)
		}
	}
}
