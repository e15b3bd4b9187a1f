package main

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// row is a figure, by its title.
type row string

const (
	send1        row = "1 producer"
	send16       row = "16 producers"
	send64       row = "64 producers"
	small        row = "128 B bodies"
	large        row = "64 KiB bodies"
	pipelined    row = "Pipelined"
	batched      row = "Batches"
	backlog      row = "Cached backlog"
	cold         row = "Cold backlog"
	sendP99      row = "Send p99, ms"
	disturbedP99 row = "Send p99 beside a backlog, ms"
	deliveryP50  row = "Delivery p50, ms"
	deliveryP99  row = "Delivery p99, ms"
	cpu          row = "CPU µs/message"
	memory       row = "Memory, MiB"
	gap          row = "Failover gap, ms"
	grpcRate     row = "Send, receive, acknowledge"
	grpcCPU      row = "gRPC CPU µs/message"
	grpcGap      row = "gRPC failover gap, ms"
)

var (
	rates = []row{send1, send16, send64, small, large, pipelined, batched, backlog, cold, grpcRate} // messages a second
	costs = []row{sendP99, disturbedP99, deliveryP50, deliveryP99, cpu, memory, gap, grpcCPU, grpcGap}
)

// comparison is one table. Its last system is divided by each of the peers.
type comparison struct {
	title         string
	peers, others []systemName
}

var comparisons = []comparison{
	{"With a sync for each write", []systemName{"rocketmq-sync", "nats-sync"}, []systemName{"lockstep-sync"}},
	{"With syncs in the background", []systemName{"rocketmq-async", "nats-default"}, []systemName{"lockstep-async", "lockstep-received"}},
	{"Through the gRPC proxy", []systemName{"rocketmq-grpc"}, []systemName{"lockstep-grpc"}},
}

func (c comparison) systems() []systemName { return slices.Concat(c.peers, c.others) }

// measured lists those of the rows that one of the systems has.
func (s samples) measured(names []systemName, rows []row) []row {
	return slices.DeleteFunc(slices.Clone(rows), func(r row) bool {
		return !slices.ContainsFunc(names, func(name systemName) bool { return len(s[name][r]) > 0 })
	})
}

// tables prints medians, spreads and the ratios of medians as Markdown.
func (s samples) tables() string {
	var out strings.Builder
	for _, c := range comparisons {
		names := c.systems()
		rows, ours := s.measured(names, slices.Concat(rates, costs)), names[len(names)-1]
		if len(rows) == 0 {
			continue
		}
		head := []string{c.title}
		for _, name := range names {
			head = append(head, string(name))
		}
		for _, peer := range c.peers {
			head = append(head, "÷ "+string(peer))
		}
		fmt.Fprintf(&out, "| %s |\n|---|%s\n", strings.Join(head, " | "), strings.Repeat("--:|", len(head)-1))
		for _, r := range rows {
			cells := []string{string(r)}
			for _, name := range names {
				cells = append(cells, cell(s[name][r]))
			}
			for _, peer := range c.peers {
				cells = append(cells, ratio(s[ours][r], s[peer][r]))
			}
			fmt.Fprintf(&out, "| %s |\n", strings.Join(cells, " | "))
		}
		out.WriteString("\n")
	}
	return out.String()
}

func cell(v series) string {
	switch len(v) {
	case 0:
		return "–"
	case 1:
		return number(v[0])
	}
	return fmt.Sprintf("%s ±%.0f%%", number(v.median()), v.spread())
}

func ratio(ours, theirs series) string {
	if len(ours) == 0 || len(theirs) == 0 {
		return "–"
	}
	return number(ours.median() / theirs.median())
}

func number(v float64) string {
	switch n := int(v + 0.5); {
	case n >= 1000:
		return fmt.Sprintf("%s,%03d", strings.TrimSuffix(number(float64(n/1000)), ".0"), n%1000)
	case n >= 10:
		return fmt.Sprint(n)
	case v >= 0.995:
		return fmt.Sprintf("%.1f", v)
	}
	return fmt.Sprintf("%.2g", v)
}

// chart draws the rates of the first two tables side by side, each row on its own scale.
func (s samples) chart() []byte {
	const panel, label, width, bar, pitch = 560, 120, 250, 14, 68
	colours := map[systemName]string{"lockstep-sync": "#1f6feb", "lockstep-async": "#8cb8f7", "lockstep-received": "#1f6feb", "nats-sync": "#d0d4da", "nats-default": "#d0d4da"}
	var body []byte
	height := 0
	for i, c := range comparisons[:2] {
		x, y, names := 10+i*panel, 40, c.systems()
		body = fmt.Appendf(body, "\n"+`<text x="%d" y="24" font-weight="bold">%s, messages/s</text>`, x, c.title)
		for _, r := range s.measured(names, rates) {
			body = fmt.Appendf(body, "\n"+`<text x="%d" y="%d">%s</text>`, x, y+12, r)
			shown := slices.DeleteFunc(slices.Clone(names), func(name systemName) bool { return len(s[name][r]) == 0 })
			most := 0.0
			for _, name := range shown {
				most = max(most, s[name][r].median())
			}
			for k, name := range shown {
				v, top := s[name][r].median(), y+k*(bar+1)
				w := 1 + int(width*v/most)
				body = fmt.Appendf(body, `<rect x="%d" y="%d" width="%d" height="%d" fill="%s"/><text x="%d" y="%d">%s %s</text>`,
					x+label, top, w, bar, cmp.Or(colours[name], "#8a929c"), x+label+w+6, top+12, number(v), name)
			}
			y += pitch - (4-len(names))*(bar+1)
		}
		height = max(height, y)
	}
	return fmt.Appendf(nil, `<svg xmlns="http://www.w3.org/2000/svg" width="%d" height="%d" font-family="sans-serif" font-size="13">
<rect width="100%%" height="100%%" fill="#fff"/>%s
</svg>
`, 2*panel, height, body)
}
