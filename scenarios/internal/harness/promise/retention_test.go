package promise

import (
	"testing"
	"time"
)

func TestOnlyAnotherWritersSegmentHasTheClocksExcuse(t *testing.T) {
	const young, old = time.Minute, time.Hour
	for _, x := range []struct {
		age, byClock time.Duration
		wrote, early bool
	}{
		{old, young, true, false},
		{old, old, true, false},
		{young, old, false, false},
		{young, old, true, true},
		{young, young, false, true},
	} {
		if expiredEarly(old, x.age, x.byClock, x.wrote) != x.early {
			t.Errorf("%+v", x)
		}
	}
}

func TestOnlyAStoreTimeInTheFutureIsPassedOver(t *testing.T) {
	for _, c := range []struct {
		storeTimes []int64
		want       time.Duration
	}{
		{[]int64{9000, 1000}, time.Second},
		{[]int64{20_000, 1000}, 9 * time.Second},
		{[]int64{20_000, 30_000}, -10 * time.Second},
	} {
		if got := ageByClock(10_000, c.storeTimes); got != c.want {
			t.Errorf("with the store times %v: age = %v, want %v", c.storeTimes, got, c.want)
		}
	}
}
