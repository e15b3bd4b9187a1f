package admin

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"net/http"
	"strings"

	"github.com/prometheus/client_golang/prometheus"

	"lockstep/internal/metric"
	"lockstep/node"
	"lockstep/node/host"
)

// rocketMQMachine is a machine that has RocketMQ's metrics.
type rocketMQMachine interface {
	RocketMQMetrics(now node.Now, done func(metric.Samples))
}

// ListenRocketMQ opens a port that serves a broker's metrics under RocketMQ's names, on any path.
// Every series gets the labels.
func ListenRocketMQ(addr string, labels map[string]string, log *slog.Logger, security Security) (*Port, error) {
	ln, err := net.Listen("tcp", addr)
	if err != nil {
		return nil, fmt.Errorf("%w; metricsPromExporterPort sets it", host.ListenError("RocketMQ's metrics", addr, err))
	}
	p := newPort(ln, "the store is being recovered")
	metrics := scrapeHandler(func(ctx context.Context) prometheus.Gatherer {
		reg := prometheus.NewRegistry()
		reg.MustRegister(rocketMQCollector{ctx, p, labels})
		return reg
	})
	mux := http.NewServeMux()
	mux.Handle("GET /", metrics)
	for _, probe := range []string{"/livez", "/readyz", "/writable"} { // Security leaves these paths open
		mux.Handle("GET "+probe, http.NotFoundHandler())
	}
	p.serve(mux, log, security)
	return p, nil
}

// rocketMQCollector serves one scrape.
type rocketMQCollector struct {
	scrape context.Context
	port   *Port
	labels prometheus.Labels
}

// Describe sends nothing: the series depend on the topics and groups.
func (rocketMQCollector) Describe(chan<- *prometheus.Desc) {}

// Collect fails the scrape if the broker does not answer, so that Prometheus reports it as down.
func (c rocketMQCollector) Collect(out chan<- prometheus.Metric) {
	samples, err := c.samples()
	if err != nil {
		out <- prometheus.NewInvalidMetric(prometheus.NewInvalidDesc(err), err)
	}
	for _, s := range samples {
		labels, kind := maps.Clone(c.labels), prometheus.GaugeValue
		for _, l := range s.Labels {
			labels[l.Name] = strings.ToValidUTF8(l.Value, "\ufffd")
		}
		switch s.Name[strings.LastIndexByte(s.Name, '_')+1:] {
		case "total":
			kind = prometheus.CounterValue
		case "bucket", "count", "sum":
			kind = prometheus.UntypedValue
		}
		out <- prometheus.MustNewConstMetric(prometheus.NewDesc("rocketmq_"+s.Name, s.Help, nil, labels), kind, s.Value)
	}
}

func (c rocketMQCollector) samples() (metric.Samples, error) {
	n := c.port.node.Load()
	if n == nil {
		return nil, fmt.Errorf("starting: %s", *c.port.phase.Load())
	}
	ctx, cancel := context.WithTimeout(c.scrape, AnswerTimeout)
	defer cancel()
	got := make(chan metric.Samples, 1) // the machine may answer after the timeout
	err := n.Call(ctx, func(now node.Now, m node.Machine) {
		if b, ok := m.(rocketMQMachine); ok {
			b.RocketMQMetrics(now, func(s metric.Samples) { got <- s })
		}
	})
	if err != nil {
		return nil, err
	}
	select {
	case s := <-got:
		return s, nil
	case <-c.scrape.Done():
		return nil, errors.New("the broker has not collected its series in time: check its disk, or raise scrape_timeout")
	}
}
