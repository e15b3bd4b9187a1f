package rehearse

import (
	"fmt"
	"math"
	"regexp"
	"strconv"
	"time"

	"lockstep/scenarios"
)

// BytesPerSecond is a bandwidth, or a load on it.
type BytesPerSecond float64

// String prints megabytes of 1,000,000 bytes.
func (b BytesPerSecond) String() string {
	return strconv.FormatFloat(math.Round(float64(b)/1e3)/1e3, 'f', -1, 64) + " MB/s"
}

var (
	bandwidthSyntax = regexp.MustCompile(`^\s*(\d{1,12}(?:\.\d{1,6})?) ?(?:([kKMG])(i?))?(B|bit|bps)(?:/s)?\s*$`)
	prefixPowers    = map[string]float64{"k": 1, "K": 1, "M": 2, "G": 3}
)

// ParseBandwidth reads bits or bytes a second, such as "1Gbit" or "125MB/s". It demands the unit, because
// the two are easily confused.
func ParseBandwidth(text string) (BytesPerSecond, error) {
	m := bandwidthSyntax.FindStringSubmatch(text)
	if m == nil {
		return 0, fmt.Errorf("%q: write bits or bytes a second with their unit, such as 1Gbit, 125MB or 100MiB", text)
	}
	value, _ := strconv.ParseFloat(m[1], 64) // the pattern has checked it
	base := 1000.0
	if m[3] != "" {
		base = 1024
	}
	value *= math.Pow(base, prefixPowers[m[2]])
	if m[4] != "B" {
		value /= 8
	}
	if value < 1000 {
		return 0, fmt.Errorf("%q: write at least 1kB", text)
	}
	return BytesPerSecond(value), nil
}

// Peak is a group's highest load, and the hardware that has to carry it.
type Peak struct {
	Rate      int `json:"rate"` // messages a second
	BodyBytes int `json:"bodyBytes"`
	// Link is each broker's, in each direction.
	Link BytesPerSecond `json:"linkBytesPerSecond"`
	Disk BytesPerSecond `json:"diskBytesPerSecond"`
}

const (
	// recordBytes is what the log adds to a body with a key and a tag.
	recordBytes = 250
	// indexBytes is a message's consume queue entry, and its entries in the key index.
	indexBytes = 60
	// tcpPayload is the share of an Ethernet frame of 1,514 bytes that TCP's data fills.
	tcpPayload = 1448.0 / 1514
	// absence is how long the slave of Budget.CatchUp is away.
	absence = 10 * time.Minute
)

// Budget is what a Peak needs of its hardware. It is arithmetic: no run measures it.
type Budget struct {
	Basis string `json:"basis"`
	Peak  Peak   `json:"peak"`
	Needs []Need `json:"needs"`
	// CatchUp is how long a slave takes to catch up after ten minutes away, while the peak goes on.
	// It is nil if the group has no slave, or if the slave never catches up.
	CatchUp *Millis `json:"catchUpMillis"`
	// Bottleneck is what limits the catch-up. It is empty if the group has no slave.
	Bottleneck string `json:"bottleneck"`
}

// Need is the load on one link or disk.
type Need struct {
	Of    string         `json:"of"`
	Load  BytesPerSecond `json:"bytesPerSecond"`
	Share float64        `json:"share"` // of its bandwidth; 1 is all of it
}

func budgetOf(s *scenarios.Setup, p Peak) *Budget {
	slaves := s.Brokers() - 1
	log := BytesPerSecond(p.Rate) * (BytesPerSecond(p.BodyBytes) + recordBytes)
	stream := log / tcpPayload
	disk := log + BytesPerSecond(p.Rate)*indexBytes
	outgoing := stream * BytesPerSecond(slaves+1)
	b := &Budget{Peak: p, Basis: "arithmetic, not measured", Needs: []Need{
		{"Each broker's link, incoming", stream, float64(stream / p.Link)},
		{fmt.Sprintf("The master's link, outgoing (slaves: %d, consumer groups: 1)", slaves), outgoing, float64(outgoing / p.Link)},
		{"Each broker's disk, writing", disk, float64(disk / p.Disk)},
	}}
	if slaves == 0 {
		return b
	}
	// A limit's spare is how many seconds of backlog it lets the slave copy in a second, beside the new messages.
	spare := math.Inf(1)
	limit := func(name string, left BytesPerSecond, load BytesPerSecond) {
		if share := float64(left / load); share < spare {
			spare, b.Bottleneck = share, name
		}
	}
	limit("the master's link", p.Link-outgoing, stream)
	limit("the slave's disk", p.Disk-disk, disk)
	if throttle := BytesPerSecond(brokerOptions(s).MaxHATransferByteInSecond); throttle > 0 {
		limit("maxHaTransferByteInSecond", throttle-log, log)
	}
	const leastSpare = 1e-6 // less would take years
	if spare > leastSpare {
		b.CatchUp = new(Millis(float64(absence.Milliseconds()) / spare))
	}
	return b
}

// Title says what the budget is for, and that it is arithmetic.
func (b *Budget) Title() string {
	return fmt.Sprintf("Bandwidth for %d messages a second of %d bytes (%s)", b.Peak.Rate, b.Peak.BodyBytes, b.Basis)
}

// Table lists the needs.
func (b *Budget) Table() Table {
	t := Table{{"", "Needs", "Share"}}
	for _, n := range b.Needs {
		t = append(t, []string{n.Of, n.Load.String(), fmt.Sprintf("%.1f %%", 100*n.Share)})
	}
	return t
}

// CatchUpText words CatchUp.
func (b *Budget) CatchUpText() string {
	switch {
	case b.Bottleneck == "":
		return "The group has no slave."
	case b.CatchUp == nil:
		return fmt.Sprintf("A slave that was away never catches up at this load: %s has nothing to spare.", b.Bottleneck)
	}
	const format = "After ten minutes away at this load, a slave catches up in about %v. The limit is %s."
	return fmt.Sprintf(format, max(b.CatchUp.Duration().Round(time.Second), time.Second), b.Bottleneck)
}
