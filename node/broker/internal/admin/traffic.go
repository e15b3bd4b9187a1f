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
	var k traffic.Key
	k.Topic, k.Group, _ = strings.Cut(h.Key, "@")
	if sends, pulls := h.Name == "TOPIC_PUT_NUMS" && k.Group == "", h.Name == "GROUP_GET_NUMS" && k.Group != ""; !sends && !pulls {
		ad.env.Reject(s, f, wire.CodeSystemError, "The stats "+names.QuoteShort(h.Name)+" not exist: ask for TOPIC_PUT_NUMS of a topic or GROUP_GET_NUMS of topic@group")
		return
	}
	ad.env.ReplyBody(s, f, wire.BrokerStats{Minute: ad.traffic(traffic.Minute, k), Hour: ad.traffic(traffic.Hour, k), Day: ad.traffic(traffic.Day, k)})
}

// traffic sums flows over a window, or over the uptime if that is shorter.
func (ad *Service) traffic(w traffic.Window, keys ...traffic.Key) wire.BrokerStatsItem {
	now := ad.env.Now.Mono
	period := now.Sub(ad.bootTime)
	var messages, requests int64
	for _, k := range keys {
		count, covered := ad.env.Traffic.Counter(k).Sum(now, w)
		messages, requests, period = messages+count.Messages, requests+count.Requests, min(period, covered)
	}
	return wire.BrokerStatsItem{Sum: messages, PerRequest: quotient(messages, requests), PerSecond: quotient(1000*messages, max(period, time.Second).Milliseconds())}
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
