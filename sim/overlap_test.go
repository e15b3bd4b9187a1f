package sim

import (
	"slices"
	"strings"
	"testing"

	"lockstep/node"
	"lockstep/storage"
)

// differing counts the bytes of a file in which cache and platter differ.
func differing(t *testing.T, w *World, name, file string) (n int) {
	t.Helper()
	disk := w.Node(name).Disk()
	size, _ := disk.DurableSize(file)
	plat, ok := disk.DurableAt(file, 0, int(size))
	have, ok2 := disk.CachedAt(file, 0, int(size))
	if !ok || !ok2 {
		t.Fatalf("%s of %s cannot be read", file, name)
	}
	for i := range plat {
		if plat[i] != have[i] {
			n++
		}
	}
	return n
}

// TestRotAddsUp: each rot has a place of its own; two in one life must not undo each
// other.
func TestRotAddsUp(t *testing.T) {
	w, _ := toyRun(t, 10*sec, "pause s1 at 3s", "disk-rot s1 at 4s arg 2 text log", "disk-rot s1 at 5s arg 2 text log", "disk-rot s1 at 6s text log")
	if n := differing(t, w, "s1", "log"); n != 5 {
		t.Errorf("%d bytes rotted, want 5", n)
	}
}

// TestRotFindsContent: a file that holds nothing does not swallow the rot.
func TestRotFindsContent(t *testing.T) {
	for k := range 8 {
		p := plan(t, "disk-rot s at 2s")
		p.Benign, p.Seed = false, uint64(k)
		w := New(DefaultOptions(), p)
		w.Add(NodeSpec{Name: "s", Boot: func(l Life) (node.Machine, Doer, error) {
			for _, name := range []string{"a", "b", "c"} {
				if _, err := l.Disk.Create(name); err != nil {
					return nil, nil, err
				}
			}
			s, _, err := openToyStore(l.Disk)
			if err == nil {
				_, err = s.log.WriteAt(make([]byte, 100), 0)
			}
			if err == nil {
				err = s.log.Sync()
			}
			return &saver{at: node.Never}, s, err
		}})
		w.Run(3 * sec)
		w.Close()
		mustBeClean(t, w)
		if n := differing(t, w, "s", "log"); n != 1 || w.Faults()[0].Refused != "" {
			t.Fatalf("seed %d: %d bytes rotted, %q", k, n, w.Faults()[0].Refused)
		}
	}
}

// TestPinnedRot: a plan without a seed brings the same bytes of the same file.
func TestPinnedRot(t *testing.T) {
	p := trouble(9)
	p.Faults = append(p.Faults, &Fault{Kind: DiskRot, Nodes: []string{"s1"}, When: Trigger{At: 2 * sec}, Arg: 3, Text: "log"})
	bytes := func(w *World) []byte {
		size, _ := w.Node("s1").Disk().DurableSize("log")
		b, _ := w.Node("s1").Disk().DurableAt("log", 0, int(size))
		return b
	}
	w := toyWorld(New, rough(), p)
	w.Decider().Record()
	w.Run(3 * sec)
	w.Close()
	again := runToy(t, rough(), w.Pinned(), 3*sec)
	if again.Hash() != w.Hash() || !slices.Equal(bytes(w), bytes(again)) {
		t.Errorf("hash %016x, want %016x; same bytes: %v", again.Hash(), w.Hash(), slices.Equal(bytes(w), bytes(again)))
	}
}

// dice draws from its life's generator and says what it drew.
func diceSpec(name string, out *[]uint64) NodeSpec {
	return NodeSpec{Name: name, Boot: func(l Life) (node.Machine, Doer, error) {
		*out = append(*out, l.Rand.Uint64())
		return &saver{at: node.Never}, nil, nil
	}}
}

// TestPinnedEntropy: so are the generators of lives, and no two are alike.
func TestPinnedEntropy(t *testing.T) {
	run := func(p *Plan) (*World, []uint64) {
		var drawn []uint64
		w := New(DefaultOptions(), p)
		w.Add(diceSpec("a", &drawn))
		w.Add(diceSpec("b", &drawn))
		w.Decider().Record()
		w.Run(10 * sec)
		w.Close()
		return w, drawn
	}
	p := plan(t, "crash a at 2s for 1s")
	p.Benign, p.Seed = false, 7
	w, first := run(p)
	_, again := run(w.Pinned())
	_, benign := run(plan(t, "crash a at 2s for 1s"))
	if len(first) != 3 || !slices.Equal(first, again) || slices.Equal(first, benign) {
		t.Errorf("drew %x, then %x; without noise %x", first, again, benign)
	}
	for _, list := range [][]uint64{first, benign} {
		if list[0] == list[1] || list[0] == list[2] || list[1] == list[2] {
			t.Errorf("two lives draw alike: %x", list)
		}
	}
}

// TestOverlappingFaultsEndApart: the end of one fault takes back what that one did and
// leaves what another still does, in whatever order they end.
func TestOverlappingFaultsEndApart(t *testing.T) {
	for _, c := range []struct {
		first, second string
		still         func(w *World) bool // whether the fault shows
	}{
		{"disk-read-only s1 at 2s for 2s", "disk-read-only s1 at 3s for 4s", func(w *World) bool {
			_, err := w.Node("s1").Disk().Create("probe")
			return err != nil
		}},
		{"disk-full s1 at 2s for 2s", "disk-full s1 at 3s for 4s", func(w *World) bool {
			u, _ := w.Node("s1").Disk().Usage(".")
			return u.Free < 1<<20
		}},
		{"disk-slow s1 at 2s for 2s arg 1000000", "disk-slow s1 at 3s for 4s arg 1000000", func(w *World) bool { return w.byName["s1"].diskTimes > 1 }},
		{"disk-bandwidth s1 at 2s for 2s arg 10", "disk-bandwidth s1 at 3s for 4s arg 20", func(w *World) bool { return w.byName["s1"].throttle.Limited() }},
		{"slow-cpu s1 at 2s for 2s arg 10000", "slow-cpu s1 at 3s for 4s arg 10000", func(w *World) bool { return w.byName["s1"].cpuTimes > 1 }},
		{"clock-drift s1 at 2s for 2s arg -900000", "clock-drift s1 at 3s for 4s arg -900000", func(w *World) bool { return w.byName["s1"].clock.rate() < 0 }},
	} {
		t.Run(strings.Fields(c.first)[0], func(t *testing.T) {
			for _, lines := range [][]string{{c.first, c.second}, {strings.Replace(c.first, "for 2s", "for 5s", 1), strings.Replace(c.second, "for 4s", "for 1s", 1)}} {
				w := New(DefaultOptions(), plan(t, append(lines, "pause s1 at 1s for 9s")...))
				for _, s := range []NodeSpec{echoSpec("s1"), echoSpec("s2"), pingSpec("c1", "s1:1")} {
					w.Add(s)
				}
				for _, look := range []struct {
					at   int64
					want bool
				}{{1900 * ms, false}, {2500 * ms, true}, {3500 * ms, true}, {4500 * ms, true}, {6500 * ms, true}, {7500 * ms, false}} {
					w.Run(look.at)
					if c.still(w) != look.want {
						t.Errorf("%v: at %d ms the fault shows: %v, want %v", lines, look.at/ms, !look.want, look.want)
					}
				}
				w.Close()
				mustBeClean(t, w)
			}
		})
	}
}

// TestOverlappingBandwidth is the same for links: the narrowest limit counts.
func TestOverlappingBandwidth(t *testing.T) {
	w := New(DefaultOptions(), plan(t, "bandwidth c1|s1 at 2s for 4s arg 400", "bandwidth c1|s1 at 2s for 2s arg 100000", "bandwidth c1|s1 at 3s for 2s arg 100000"))
	defer w.Close()
	for _, s := range []NodeSpec{echoSpec("s1"), pingSpec("c1", "s1:1")} {
		w.Add(s)
	}
	w.Run(2500 * ms)
	begin := pingOf(w, "c1").ok
	w.Run(6 * sec)
	narrow := pingOf(w, "c1").ok - begin
	w.Run(9 * sec)
	mustBeClean(t, w)
	if wide := pingOf(w, "c1").ok - begin - narrow; narrow > 10 || wide < 500 {
		t.Errorf("%d answers in 3.5 s of at most 400 bytes a second, %d in 3 s afterwards", narrow, wide)
	}
}

func TestBandwidthNotesWhenItsBacklogHasArrived(t *testing.T) {
	p := plan(t, "bandwidth c1|s1 at 2s for 1s arg 10", "bandwidth c1|s1 at 40s for 1s arg 100000000")
	w := New(DefaultOptions(), p)
	defer w.Close()
	for _, s := range []NodeSpec{echoSpec("s1"), pingSpec("c1", "s1:1")} {
		w.Add(s)
	}
	w.Run(42 * sec)
	if narrow := p.Faults[0].Drained; narrow < 4*sec {
		t.Errorf("a frame at 10 bytes a second has arrived at %d ns", narrow)
	}
	if wide := p.Faults[1].Drained; wide > 41*sec+100*ms {
		t.Errorf("a wide link has a backlog until %d ns", wide)
	}
}

// TestFactorsHaveBounds: however many faults of one kind overlap, time does not overflow
// and clocks do not run backwards.
func TestFactorsHaveBounds(t *testing.T) {
	var lines []string
	for range 6 {
		lines = append(lines, "disk-slow s1 at 2s for 1s arg 1000000", "slow-cpu s1 at 2s for 1s arg 10000", "clock-drift s1 at 2s for 1s arg -900000")
	}
	w := New(DefaultOptions(), plan(t, lines...))
	defer w.Close()
	for _, s := range []NodeSpec{echoSpec("s1"), echoSpec("s2"), pingSpec("c1", "s1:1")} {
		w.Add(s)
	}
	last := node.Time(0)
	for at := int64(0); at < 4*sec; at += 50 * ms {
		w.Run(at)
		if m := w.Clock("s1").Mono; m < last {
			t.Fatalf("the monotonic clock went from %d to %d", last, m)
		} else {
			last = m
		}
	}
	mustBeClean(t, w)
	if n := w.byName["s1"]; n.diskTimes != 1 || n.cpuTimes != 1 || n.clock.rate() != 0 {
		t.Errorf("afterwards: disk ×%d, processor ×%d, drift %d", n.diskTimes, n.cpuTimes, n.clock.rate())
	}
}

// lingerer leaves three seconds after it was asked to.
type lingerer struct {
	pinger
	asked, until node.Time
}

func (l *lingerer) Stop(now node.Now) { l.until = now.Mono.Add(3_000_000_000) }
func (l *lingerer) Settle(now node.Now, fx *node.Effects) {
	if l.until > 0 && now.Mono >= l.until {
		fx.Exit = &node.Exit{Code: node.ExitClean}
	}
}
func (l *lingerer) Deadline() node.Time {
	if l.until > 0 {
		return l.until
	}
	return node.Never
}

// TestStop: a node that is asked to stop while it starts does not come up; one that
// takes longer than the stop lasts is started once it is gone.
func TestStop(t *testing.T) {
	run := func(t *testing.T, spec NodeSpec, fault string) string {
		o := DefaultOptions()
		o.Boot.Lo, o.Boot.Hi = 400*ms, 400*ms
		p := plan(t, fault)
		p.Benign, p.Seed = false, 1
		w := New(o, p)
		defer w.Close()
		l := &lives{}
		w.Observe(l)
		w.Add(spec)
		w.Run(3 * sec)
		mid := l.String()
		w.Run(20 * sec)
		mustBeClean(t, w)
		return mid + " | " + l.String()
	}
	slow := NodeSpec{Name: "s", Boot: func(Life) (node.Machine, Doer, error) { return &lingerer{}, nil, nil }}
	for _, c := range []struct {
		name, fault, want string
		spec              NodeSpec
	}{
		{"while it starts", "stop s at 200ms for 5s", " | s/1 booting, s/1 up", echoSpec("s")},
		{"longer than the fault", "stop s at 1s for 1s", "s/1 booting, s/1 up | s/1 booting, s/1 up, s/1 down, s/2 booting, s/2 up", slow},
		{"for good", "stop s at 1s", "s/1 booting, s/1 up | s/1 booting, s/1 up, s/1 down", slow},
	} {
		t.Run(c.name, func(t *testing.T) {
			if got := run(t, c.spec, c.fault); got != c.want {
				t.Errorf("lives %q, want %q", got, c.want)
			}
		})
	}
}

// TestStartNeedsItsDisk: a start reads its store, so a stalled disk or a stopped
// process holds it up.
func TestStartNeedsItsDisk(t *testing.T) {
	for _, kind := range []string{"disk-stall", "pause", "suspend"} {
		w := New(DefaultOptions(), plan(t, "crash s at 1s for 1s", kind+" s at 1500ms for 8s"))
		w.Add(echoSpec("s"))
		w.Run(9 * sec)
		early, before := w.Node("s").Up(), w.Stats().Events
		w.Run(9400 * ms)
		idle := w.Stats().Events - before
		w.Run(12 * sec)
		w.Close()
		mustBeClean(t, w)
		if early || idle > 5 || !w.Node("s").Up() || w.Node("s").Life() != 2 {
			t.Errorf("%s: up while held %v, %d events, up later %v, life %d", kind, early, idle, w.Node("s").Up(), w.Node("s").Life())
		}
	}
}

// TestArmedCrashKeepsTheBudget: a crash that waits for a file operation is refused
// before it stops the disk of a node that it may not hit.
func TestArmedCrashKeepsTheBudget(t *testing.T) {
	w := New(DefaultOptions(), plan(t, "power-loss s at 2s for 1s disk 3"))
	defer w.Close()
	w.Add(saverSpec("s"))
	failed := 0
	w.Observe(&diskLog{w: w, hit: func(_ string, r *storage.Result) {
		if r.Err != nil {
			failed++
		}
	}})
	w.SetEra(&Era{PowerLoss: true})
	w.Run(5 * sec)
	mustBeClean(t, w)
	if f := w.Faults()[0]; failed > 0 || f.Fired != 0 || !strings.Contains(f.Refused, "outside the fault budget") || w.Node("s").Disk().Stopped() {
		t.Errorf("%d operations failed, fault fired %d, refused %q", failed, f.Fired, f.Refused)
	}
}
