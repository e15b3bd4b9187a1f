package survey

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"lockstep/internal/ha"
	"lockstep/internal/health"
)

// retaining returns a group with an hour of retention, whose logs begin so many minutes ago. The first is the master's.
func retaining(minutes ...int64) *Group {
	const now = 1_000_000_000
	g := &Group{Name: "g"}
	for i, m := range minutes {
		b := &Broker{Node: Node{Addr: fmt.Sprint("b", i+1)}}
		b.ID = ha.BrokerID(i + 1)
		b.Retention = &health.Retention{
			Clock: now, Reserved: health.MillisOf(time.Hour), First: ha.LogOffset(100 - m), FirstStored: health.UnixMillis(now - m*60_000),
		}
		g.Brokers = append(g.Brokers, b)
	}
	g.Master = g.Brokers[0]
	return g
}

func TestLogsThatBeginLater(t *testing.T) {
	for _, x := range []struct {
		minutes          []int64
		notices          int
		warned, noSwitch string
	}{
		{[]int64{70, 60, 59}, 0, "", ""},
		{[]int64{10, 10, 10}, 0, "", ""},
		{[]int64{70, 70, 10}, 1, "b1", "b3"},
		{[]int64{10, 70, 10}, 2, "b2", ""},
	} {
		g := retaining(x.minutes...)
		c, warned, noSwitch := &Cluster{Groups: []*Group{g}}, "", ""
		for _, b := range g.Brokers {
			if len(c.RetentionNotices([]string{b.Addr})) > 0 {
				warned += b.Addr
			}
			if g.HiddenBy(b.ID) != "" {
				noSwitch += b.Addr
			}
		}
		if found := g.logStartNotices(); len(found) != x.notices || warned != x.warned || noSwitch != x.noSwitch {
			t.Errorf("%v: %v; %q stop with a notice, and %q not lead", x.minutes, found, warned, noSwitch)
		}
	}
}

func TestLogThatBeginsLaterIsOnlyANotice(t *testing.T) {
	g := retaining(10, 40, 70)
	g.State = health.Healthy
	g.Master.Master = &health.Master{Replicas: []health.Replica{{ID: 2, Connected: true}, {ID: 3, Connected: true}}}
	if found := (&Cluster{Groups: []*Group{g}}).Diagnose(); len(found) > 0 {
		t.Errorf("doctor fails: %v", found)
	}
	if notices := g.logStartNotices(); len(notices) != 2 || !strings.Contains(notices[0].Next, "do not replace the disk of g/3") {
		t.Errorf("the notices do not name the longest log: %v", notices)
	}
}

func TestGroupWithoutASpareReplica(t *testing.T) {
	for _, x := range []struct {
		mode   health.Mode
		master health.Master
		remedy string
	}{
		{health.ModeController, health.Master{Expected: 2, Floor: 2, AllAck: true}, "minInSyncReplicas=1"},
		{health.ModeController, health.Master{Expected: 3, Floor: 2, Acks: 3}, "allAckInSyncStateSet=true"},
		{health.ModeClassic, health.Master{Expected: 2, Floor: 2, Acks: 2}, "enableAutoInSyncReplicas=true"},
		{health.ModeDLedger, health.Master{Expected: 2, Floor: 2, Acks: 2}, "three members"},
		{health.ModeController, health.Master{Expected: 1, Floor: 1, AllAck: true}, ""},
		{health.ModeController, health.Master{Expected: 2, Floor: 1, AllAck: true}, ""},
		{health.ModeController, health.Master{Expected: 3, Floor: 2, AllAck: true}, ""},
		{health.ModeClassic, health.Master{Expected: 2, Floor: 1, Acks: 2}, ""},
	} {
		g := retaining(1)
		g.Master.Mode, g.Master.Master = x.mode, &x.master
		notices := g.spareNotices()
		if (len(notices) > 0) != (x.remedy != "") || !strings.Contains(fmt.Sprint(notices), x.remedy) {
			t.Errorf("%s, %+v: %v", x.mode, x.master, notices)
		}
	}
}

func TestSlowAnswerIsNoWrongClock(t *testing.T) {
	g := retaining(1, 1, 1)
	g.Brokers[0].clock = clockRange{-time.Hour, -time.Hour}
	g.Brokers[1].clock = clockRange{-9 * time.Second, 0}
	if found := g.diagnoseClocks(); len(found) != 1 || !strings.Contains(found[0].Problem, "1h0m0s behind") {
		t.Error(found)
	}
}

func TestLoweringTheFilesInTurnReachesTheMaster(t *testing.T) {
	g := retaining(70, 10, 10)
	for _, b := range g.Brokers[1:] {
		b.Retention.Reserved = health.MillisOf(10 * time.Minute)
	}
	if why := (&Cluster{Groups: []*Group{g}}).RetentionNotices([]string{"b1"}); len(why) > 0 {
		t.Error(why)
	}
}
