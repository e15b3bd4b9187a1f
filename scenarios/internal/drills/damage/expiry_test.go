package damage

import (
	"cmp"
	"testing"
	"time"

	"lockstep/internal/sample"
	"lockstep/node/broker"
	"lockstep/node/wire"
	"lockstep/sim"
)

const (
	reserved = 40 * time.Second
	fourDays = 96 * time.Hour
)

// aging is a group whose segments expire after reserved.
type aging struct {
	*trial
	t *testing.T
}

func newAging(t *testing.T, mode broker.Mode) aging {
	c := newCluster(Cell{Place: Place{Mode: mode, Nodes: 3}, Faults: []Fault{{Role: Master}}, Seed: 1})
	t.Cleanup(func() { c.world.Close() })
	for _, name := range c.brokers {
		c.tune[name] = func(o *broker.Options) { o.FileReservedTime, o.CleanResourceInterval = reserved, time.Second/2 }
	}
	x := aging{&trial{cluster: c}, t}
	x.must(c.await(c.unsettled))
	return x
}

func (x aging) must(lack string) {
	x.t.Helper()
	if lack != "" || len(x.world.Findings()) > 0 {
		x.t.Fatal(lack, x.world.Findings())
	}
}

func (x aging) fillSegments() {
	for end := x.broker(x.master()).Status().End + 4*segmentBytes; x.broker(x.master()).Status().End < end; {
		x.must(cmp.Or(x.send()))
	}
	x.pass(2 * time.Second)
}

func (x aging) step(name string, by time.Duration) {
	if err := x.world.Inject(&sim.Fault{Kind: sim.WallStep, Nodes: []string{name}, Arg: by.Milliseconds(), When: sim.Trigger{At: x.world.Now()}}); err != nil {
		x.t.Fatal(err)
	}
}

func (x aging) bounce(names ...string) {
	x.halt(true, names...)
	x.pass(time.Second)
	x.inject(sim.Start, names...)
	x.must(x.await(x.unsettled))
}

// startFirst restarts the group, and lets one broker run alone for a while.
func (x aging) startFirst(name string) {
	x.halt(true, x.brokers...)
	x.pass(time.Second)
	x.inject(sim.Start, name)
	x.pass(8 * time.Second)
	x.inject(sim.Start, x.others(name)...)
	x.must(x.await(x.unsettled))
}

func (x aging) override(value string) {
	_, lack := x.write(func() wire.Frame {
		return wire.NewRequest(wire.ReqUpdateBrokerConfig, 0, nil, []byte("fileReservedTime="+value))
	})
	x.must(lack)
}

func (x aging) wantDeleted(want bool) {
	x.t.Helper()
	x.must("")
	for _, name := range x.brokers {
		if b := x.broker(name); b != nil && (b.Status().Min > 0) != want {
			x.t.Fatalf("after %v the log of %s begins at %d", time.Duration(x.world.Now()), name, b.Status().Min)
		}
	}
}

var agingStories = map[string]func(x aging){
	"a slave's clock is ahead": func(x aging) {
		x.fillSegments()
		x.step(x.playing(Slave), fourDays)
	},
	"a master starts with its clock ahead": func(x aging) {
		x.fillSegments()
		x.bounce(x.brokers...)
		master := x.master()
		x.step(master, fourDays)
		x.bounce(master)
	},
	"a master was behind, and all restart": func(x aging) {
		x.step(x.master(), -fourDays)
		x.fillSegments()
		x.step(x.master(), fourDays)
		x.bounce(x.brokers...)
	},
	"a master was ahead": func(x aging) {
		x.step(x.master(), 8*time.Hour)
		x.fillSegments()
		x.step(x.master(), -8*time.Hour)
	},
	"a slave misses the end of an override": func(x aging) {
		x.override("8s")
		x.fillSegments()
		slave := x.playing(Slave)
		x.halt(false, slave)
		x.override("default")
		x.pass(8 * time.Second)
		x.halt(true, x.others(slave)...)
		x.inject(sim.Start, slave)
		x.pass(3 * time.Second)
		x.inject(sim.Start, x.others(slave)...)
		x.pass(10 * time.Second) // the wait for consumers begins with the election
	},
	"a slave's file is outdated": func(x aging) {
		slave := x.playing(Slave)
		x.tune[slave] = func(o *broker.Options) { o.FileReservedTime, o.CleanResourceInterval = time.Second, time.Second }
		x.bounce(slave)
		x.fillSegments()
	},
	"a master's file is outdated, and it starts first": func(x aging) {
		master := x.master()
		x.tune[master] = func(o *broker.Options) { o.FileReservedTime, o.CleanResourceInterval = time.Second, time.Second }
		x.bounce(master)
		x.fillSegments()
		x.startFirst(master)
	},
	"a slave starts first, with its clock ahead": func(x aging) {
		x.fillSegments()
		x.step(x.playing(Slave), fourDays)
		x.startFirst(x.playing(Slave))
	},
	"a slave is silent": func(x aging) {
		x.fillSegments()
		x.inject(sim.CrashSilent, x.playing(Slave))
	},
}

func TestSegmentsExpireNeitherEarlyNorLate(t *testing.T) {
	sample.LeaveToCI(t)
	for name, story := range agingStories {
		for _, mode := range modes {
			t.Run(name+"/"+mode.String(), func(t *testing.T) {
				x := newAging(t, mode)
				story(x)
				x.pass(4 * time.Second)
				x.wantDeleted(false)
				x.pass(reserved + 2*time.Second)
				x.wantDeleted(true)
			})
		}
	}
}

func TestFullGroupMakesRoomAfterARestart(t *testing.T) {
	for _, mode := range modes {
		t.Run(mode.String(), func(t *testing.T) {
			x := newAging(t, mode)
			x.override("10s")
			x.fillSegments()
			x.halt(false, x.brokers...)
			for _, name := range x.brokers {
				if err := fill(x.disk(name), 100); err != nil {
					t.Fatal(err)
				}
			}
			x.inject(sim.Start, x.brokers...)
			x.pass(15 * time.Second)
			x.wantDeleted(true)
		})
	}
}

func TestReplicasDeleteTogether(t *testing.T) {
	x := newAging(t, broker.ModeController)
	slave := x.playing(Slave)
	x.tune[slave] = func(o *broker.Options) { o.FileReservedTime, o.CleanResourceInterval = reserved, time.Hour }
	x.bounce(slave)
	x.fillSegments()
	x.pass(reserved)
	x.wantDeleted(true)
}

func TestLoneBrokerCountsAllButItsLongestPause(t *testing.T) {
	sample.LeaveToCI(t)
	c := newCluster(Cell{Place: Place{Mode: broker.ModeClassic, Nodes: 1}, Faults: []Fault{{Role: Master}}, Seed: 1})
	t.Cleanup(func() { c.world.Close() })
	lone := c.brokers[0]
	c.tune[lone] = func(o *broker.Options) { o.FileReservedTime = 110 * time.Minute }
	x := aging{&trial{cluster: c}, t}
	x.must(c.await(c.unsettled))
	x.fillSegments()
	oldEnd := x.broker(lone).Status().End
	x.pass(30 * time.Minute)
	x.fillSegments()
	x.pass(30 * time.Minute)
	x.fillSegments()
	x.step(lone, fourDays)
	x.bounce(lone)
	x.fillSegments()
	x.bounce(lone) // Now the log has the step too.
	x.pass(65 * time.Minute)
	x.wantDeleted(true)
	if first := x.broker(lone).Status().Min; first > oldEnd {
		t.Errorf("the log begins at %d, but only the segments before %d have expired", first, oldEnd)
	}
}
