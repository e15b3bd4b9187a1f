package rehearse

import (
	"fmt"
	"io"
	"math"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

func TestBudget(t *testing.T) {
	const logBytes = 1000 * 1000 // a second, with the peak below
	link := BytesPerSecond(5 * logBytes / tcpPayload)
	for name, c := range map[string]struct {
		lines      string
		link, disk BytesPerSecond
		shares     string
		catchUp    string
	}{
		"the link limits":     {controlled, link, 106e6, "20.0 % 60.0 % 1.0 %", "about 5m0s. The limit is the master's link"},
		"the disk limits":     {controlled, link, 2.12e6, "20.0 % 60.0 % 50.0 %", "about 10m0s. The limit is the slave's disk"},
		"the throttle limits": {controlled + "maxHaTransferByteInSecond=1500000", link, 106e6, "20.0 % 60.0 % 1.0 %", "about 20m0s. The limit is maxHa"},
		"nothing to spare":    {controlled, link / 2, 106e6, "40.0 % 120.0 % 1.0 %", "never catches up"},
		"a pair":              {"brokerRole=SYNC_MASTER", link, 106e6, "20.0 % 40.0 % 1.0 %", "about 3m20s"},
		"a lone broker":       {controlled + "totalReplicas=1", link, 106e6, "20.0 % 20.0 % 1.0 %", "no slave"},
	} {
		r := review(t, c.lines, "3")
		b := budgetOf(&r.setup, Peak{Rate: 1000, BodyBytes: 1000 - recordBytes, Link: c.link, Disk: c.disk})
		var shares []string
		for _, row := range b.Table()[1:] {
			shares = append(shares, row[2])
		}
		if got := strings.Join(shares, " "); got != c.shares {
			t.Errorf("%s: the shares are %s, want %s", name, got, c.shares)
		}
		if got := b.CatchUpText(); !strings.Contains(got, c.catchUp) {
			t.Errorf("%s: %q, want %q", name, got, c.catchUp)
		}
	}
}

func TestReportsShowTheBudget(t *testing.T) {
	in := review(t, controlled, "3").in
	in.Peak = &Peak{Rate: 1000, BodyBytes: 1000, Link: 125e6, Disk: 125e6}
	r, err := New(in)
	if err != nil {
		t.Fatal(err)
	}
	r.Faults = nil // none was run
	rep := Summarize("1", Requirement{}, r)
	for form, write := range map[string]func(io.Writer) error{"text": rep.WriteText, "HTML": rep.WriteHTML, "JSON": rep.WriteJSON} {
		var out strings.Builder
		if err := write(&out); err != nil {
			t.Fatal(err)
		}
		for _, want := range []string{"arithmetic, not measured", "disk, writing"} {
			if !strings.Contains(out.String(), want) {
				t.Errorf("the %s lacks %q", form, want)
			}
		}
	}
}

func TestParseBandwidth(t *testing.T) {
	units := map[string]float64{"kB": 1e3, "MB/s": 1e6, " MiB": 1 << 20, "Mbit": 125e3, "Gbps": 125e6, "Gbit/s ": 125e6}
	rapid.Check(t, func(t *rapid.T) {
		n := rapid.IntRange(1, 1e6).Draw(t, "n")
		for unit, bytes := range units {
			if got, err := ParseBandwidth(fmt.Sprint(n) + unit); err != nil || float64(got) != float64(n)*bytes {
				t.Errorf("%d%s gives %v, %v", n, unit, float64(got), err)
			}
		}
	})
	for _, text := range []string{"", "100", "100M", "1Gb", "1mB", "0MB", "-1MB", "1e9B", "1,5MB"} {
		if got, err := ParseBandwidth(text); err == nil {
			t.Errorf("%q gives %v", text, got)
		}
	}
}

func FuzzParseBandwidth(f *testing.F) {
	f.Add("2.5Gbit")
	f.Add("100MiB/s")
	f.Fuzz(func(t *testing.T, text string) {
		if got, err := ParseBandwidth(text); err == nil && (got < 1000 || math.IsInf(float64(got), 0)) {
			t.Errorf("%q gives %v", text, got)
		}
	})
}
