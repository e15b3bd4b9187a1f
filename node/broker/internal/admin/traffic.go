package admin

import (
	"strings"
	"time"

	"lockstep/node"
	"lockstep/node/broker/internal/names"
	"lockstep/node/broker/internal/traffic"
	"lockstep/node/wire"
)

// ServeBrokerStats answers code 315.
func (ad *Service) ServeBrokerStats(_ node.Now, s node.SessionID, f *wire.Frame) {
	var h wire.BrokerStatsRequest
	if !ad.env.Header(s, f, &h) {
		return
	}
	counter, ok := ad.statsCounter(h.Name, h.Key)
	if !ok {
		ad.env.Reject(s, f, wire.CodeSystemError, "The stats "+names.QuoteShort(h.Name)+" of "+names.QuoteShort(h.Key)+" not exist: ask for TOPIC_PUT_NUMS or TOPIC_PUT_SIZE of a topic, "+
			"GROUP_GET_NUMS, GROUP_GET_SIZE or SNDBCK_PUT_NUMS of topic@group, or BROKER_PUT_NUMS or BROKER_GET_NUMS of the cluster")
		return
	}
	bytes := strings.HasSuffix(h.Name, "_SIZE")
	ad.env.ReplyBody(s, f, wire.BrokerStats{Minute: ad.sum(traffic.Minute, bytes, counter), Hour: ad.sum(traffic.Hour, bytes, counter), Day: ad.sum(traffic.Day, bytes, counter)})
}

// statsCounter finds the counter of a figure. It is nil while there was no such traffic.
func (ad *Service) statsCounter(name, key string) (c *traffic.Counter, known bool) {
	table, k := &ad.env.Traffic, traffic.Key{SentBack: name == "SNDBCK_PUT_NUMS"}
	k.Topic, k.Group, _ = strings.Cut(key, "@")
	switch name {
	case "TOPIC_PUT_NUMS", "TOPIC_PUT_SIZE":
		return table.Counter(k), k.Group == ""
	case "GROUP_GET_NUMS", "GROUP_GET_SIZE", "SNDBCK_PUT_NUMS":
		return table.Counter(k), k.Group != ""
	case "BROKER_PUT_NUMS":
		return &table.In, key == ad.o.BrokerClusterName
	case "BROKER_GET_NUMS":
		return &table.Out, key == ad.o.BrokerClusterName
	}
	return nil, false
}

// traffic sums the messages of flows.
func (ad *Service) traffic(w traffic.Window, keys ...traffic.Key) wire.BrokerStatsItem {
	counters := make([]*traffic.Counter, len(keys))
	for i, k := range keys {
		counters[i] = ad.env.Traffic.Counter(k)
	}
	return ad.sum(w, false, counters...)
}

// sum adds messages or bytes over a window, or over the uptime if that is shorter.
func (ad *Service) sum(w traffic.Window, bytes bool, counters ...*traffic.Counter) wire.BrokerStatsItem {
	now := ad.env.Now.Mono
	period := now.Sub(ad.bootTime)
	var sum, requests int64
	for _, c := range counters {
		count, covered := c.Sum(now, w)
		if bytes {
			count.Messages = count.Bytes
		}
		sum, requests, period = sum+count.Messages, requests+count.Requests, min(period, covered)
	}
	return wire.BrokerStatsItem{Sum: sum, PerRequest: quotient(sum, requests), PerSecond: quotient(1000*sum, max(period, time.Second).Milliseconds())}
}

func quotient(a, b int64) float64 {
	return float64(a) / float64(max(b, 1)) // tidy:allow the result is only displayed
}

// midnights holds the totals at the last two midnights, UTC.
type midnights struct {
	day                      int64 // since 1970
	latest, today, yesterday struct{ put, sent int64 }
}

// noteDay takes the totals of each Settle. Those of the previous one held until now.
func (ad *Service) noteDay(now node.Now) {
	m := &ad.days
	if day := now.Wall / (24 * time.Hour).Milliseconds(); day > m.day {
		if day > m.day+1 {
			m.today = m.latest
		}
		m.day, m.yesterday, m.today = day, m.today, m.latest
	}
	m.latest.put, m.latest.sent = ad.produce.Sent().Sends, ad.consume.Served().Pulled
}
