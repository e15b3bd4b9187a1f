package wire

import (
	"fmt"
	"testing"
	"time"

	"pgregory.net/rapid"
)

func TestRelayedSurvivesItsRemark(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		word := rapid.StringMatching(`[a-z0-9:.~=]*`)
		want := Relayed{From: word.Draw(t, "from"), OneWay: rapid.Bool().Draw(t, "one-way"), Try: word.Draw(t, "try")}
		want.Repeated = want.Try != "" && rapid.Bool().Draw(t, "repeated")
		if m := rapid.Make[Member]().Draw(t, "member"); m.Client != 0 && m.Version >= 0 {
			want.Member = m
		}
		if rapid.Bool().Draw(t, "shortened") {
			rest := time.Duration(rapid.IntRange(0, 600_000).Draw(t, "rest")) * time.Millisecond
			want.Poll = PollAmendment{Shortened: true, Rest: rest, DropsCommit: rapid.Bool().Draw(t, "drops")}
		}
		var f Frame
		f.SetRelayed(want)
		if got := f.Relayed(); got != want {
			t.Fatalf("%q reads as %+v, want %+v", f.Head.Remark, got, want)
		}
	})
}

func TestAnyRemarkReadsAsAValidHeader(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var f Frame
		f.Head.Remark = rapid.StringMatching(`[a-z:.]*( (member=|try=|suspend=|repeated|one-way)?[-*0-9a-ft,]*)*`).Draw(t, "remark")
		first := f.Relayed()
		if first.Member.Version < 0 {
			t.Fatalf("%q names %+v", f.Head.Remark, first.Member)
		}
		f.SetRelayed(first)
		if again := f.Relayed(); again != first {
			t.Fatalf("%q reads as %+v, want %+v", f.Head.Remark, again, first)
		}
	})
}

func TestRelayedKeepsTheRemarksOfEarlierReleases(t *testing.T) {
	poll := PollAmendment{Shortened: true, Rest: 1500 * time.Millisecond}
	repeatedPoll := PollAmendment{Shortened: true, DropsCommit: true}
	for want, r := range map[string]Relayed{
		"10.0.0.1:5 one-way try=a.b. repeated":      {From: "10.0.0.1:5", OneWay: true, Try: "a.b.", Repeated: true},
		" try=a.b. repeated suspend=1500":           {Try: "a.b.", Repeated: true, Poll: poll},
		" member=ff,a,7,-1,true suspend=0 repeated": {Member: Member{Client: 255, Filter: 10, Version: 7, Since: -1, Pushes: true}, Poll: repeatedPoll},
	} {
		var f Frame
		if f.SetRelayed(r); f.Head.Remark != want {
			t.Errorf("remark = %q, want %q", f.Head.Remark, want)
		}
	}
}

func TestPreviousReleaseIgnoresABroadcastingMember(t *testing.T) {
	for _, broadcasts := range []bool{false, true} {
		var f Frame
		f.SetRelayed(Relayed{Member: Member{Client: 1, Broadcasts: broadcasts}})
		var m Member
		_, err := fmt.Sscanf(f.Head.Remark, " member=%x,%x,%d,%d,%t", &m.Client, &m.Filter, &m.Version, &m.Since, &m.Pushes)
		if ignored := err != nil; ignored != broadcasts {
			t.Errorf("0.11.0 ignores %q: %v, want %v", f.Head.Remark, ignored, broadcasts)
		}
	}
}
