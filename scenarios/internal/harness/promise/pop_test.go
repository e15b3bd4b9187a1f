package promise

import (
	"fmt"
	"slices"
	"testing"

	"lockstep/internal/ha"
	"lockstep/internal/prng"
	"lockstep/node/wire"
)

func TestHandOverRestsOnTheRecordThatNamesItsOwner(t *testing.T) {
	owned := func(at ha.LogOffset, owner string) Change {
		id := prng.Hash(prng.HashString("g"), prng.HashString(owner)) | 1
		return Change{At: at, Row: popQueue{"g", "T", 0}.flightRow(10), Value: fmt.Sprint(7, 0, 0, 1, id, 0, 0)}
	}
	for name, c := range map[string]struct {
		changes []Change
		want    ha.LogOffset
	}{
		"a first try":                    {[]Change{owned(100, "former"), owned(300, "next")}, 300},
		"a repeat, and then its reverse": {[]Change{owned(100, "next"), owned(300, "former")}, 100},
		"after a reverse":                {[]Change{owned(100, "next"), owned(150, "former"), owned(300, "next")}, 300},
	} {
		claim := readHandOver(&wire.HandOverRequest{ConsumerGroup: "g", Topic: "T", Token: 7, Places: "0:10", From: "former", To: "next"})
		got, ok := claim.Witnesses(nil, View{Log: &Log{Changes: c.changes}, From: 200})
		if !ok || !slices.Equal(got, []ha.LogOffset{c.want}) {
			t.Errorf("%s: the witnesses are %v (%v), want %d", name, got, ok, c.want)
		}
	}
}
