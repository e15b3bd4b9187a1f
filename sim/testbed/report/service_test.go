package report

import (
	"math/rand/v2"
	"testing"
	"time"

	"lockstep/checker"
)

func TestServiceLeavesOutTheWarmUp(t *testing.T) {
	sent := func(from, to, read int64, status checker.Status) checker.Sent {
		return checker.Sent{Op: &checker.Op{Kind: checker.Send, Invoke: from, Return: to, Status: status}, Read: read}
	}
	sends := []checker.Sent{sent(0, 90, 95, checker.Done), sent(5, 6, checker.Open, checker.Refused),
		sent(100, 107, 110, checker.Done), sent(110, 112, checker.Open, checker.Done),
		sent(120, 121, checker.Open, checker.Refused), sent(130, checker.Open, 140, checker.Unknown)}
	if got, want := ServiceOf(sends, 100, 200), (Service{Sends: 4, Failed: 50, Unknown: 25, SendP99: 7, DeliveryP99: 90}); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
	if ServiceOf(sends, 120, 200).Measured() {
		t.Error("percentiles of no acknowledged send count")
	}
}

func TestPercentsReadBack(t *testing.T) {
	rnd := rand.New(rand.NewPCG(1, 1))
	for range 1000 {
		p := Percent(rnd.IntN(10001)) / 100
		if got, err := ParsePercent(p.String()); err != nil || got != p {
			t.Fatalf("%v reads as %v: %v", p, got, err)
		}
	}
	for _, text := range []string{"", "5", "0.05", "-1%", "101%", "NaN%", "5%%", "5,5%"} {
		if _, err := ParsePercent(text); err == nil {
			t.Errorf("%q is accepted", text)
		}
	}
}

func FuzzParsePercent(f *testing.F) {
	f.Add("0.5 %")
	f.Fuzz(func(t *testing.T, text string) {
		p, err := ParsePercent(text)
		if _, again := ParsePercent(p.String()); err == nil && again != nil {
			t.Errorf("%q prints as %v: %v", text, p, again)
		}
	})
}

func TestOneWaySendOpensNoOutage(t *testing.T) {
	for _, oneWay := range []bool{false, true} {
		ops := []checker.Op{
			{Kind: checker.Send, Status: checker.Done, Queue: "g/T/0", Invoke: 1, Return: 2},
			{Kind: checker.Send, Status: checker.Unknown, OneWay: oneWay, Queue: "g/T/0", Invoke: int64(time.Minute), Return: checker.Open},
		}
		if open := OpenOutages(ops); (len(open) == 0) != oneWay {
			t.Errorf("one-way %t: open outages = %v", oneWay, open)
		}
	}
}
