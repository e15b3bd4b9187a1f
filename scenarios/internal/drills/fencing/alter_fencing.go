package fencing

import (
	"fmt"
	"slices"
	"time"

	"lockstep/checker"
	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/internal/prng"
	"lockstep/node/controller"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/steps"
	"lockstep/sim"
)

var _ = harness.Register(theme, alterFencing)

// alterFencing asks for changes of the set in every wrong combination.
var alterFencing = &harness.Drill{
	ID: "C7", Name: "alter-fencing", Brief: "Stale changes of the in-sync set are refused",
	Economy: harness.Frugal,
	Story:   "AlterSyncStateSet arrives from a stale master, with a stale or future epoch or set epoch, naming a dead, an unknown or another life of a member, or a set without its master, in every combination; and a true master's own proposal is answered after it was deposed. Only the exact request commits, and a late answer moves nobody.",
	Pin: func(rnd *prng.Source, s *harness.Setup) {
		s.Groups, s.Replicas, s.Controllers, s.Throttle = 1, 3, 3, 0
		s.Min = harness.Pick(rnd, 1, 2)
		s.HeartbeatTimeout = harness.Pick(rnd, 3*time.Second, 5*time.Second)
		// Under a count policy a restarted slave decides the election, which must end within the cut.
		s.SetKey("restartedElectionWaitMillis", "3000")
	},
	Needs: func(s *harness.Setup) string {
		if s.Controllers < 3 || s.Replicas < 3 {
			return "three controllers and three replicas: others depose a master while its proposal is under way"
		}
		return ""
	},
	Begin: func(r *harness.Run) {
		r.Post = r.AddPostman()
		r.Stage("forge-alters", func(f *sim.Fault) { forgeAlters(r, f) })
		r.Stage("late-answer", func(f *sim.Fault) { lateAnswer(r, f) })
	},
	Faults: func(c *harness.Cast) []*sim.Fault {
		return []*sim.Fault{
			harness.Stage("forge-alters", harness.At(time.Second), 0, c.Rnd.Between(1, 1<<30)),
			harness.Strike(sim.CrashExit, c.Between(8*time.Second, 10*time.Second), c.Drawn(10*time.Second, 14*time.Second), "@slave/a/0"),
			harness.Stage("late-answer", harness.At(36*time.Second), c.Outage(28*time.Second, 32*time.Second), 0),
		}
	},
	Chaos: int64(80 * time.Second),
	Least: checker.Activity{Before: 20, After: 20, Marks: []string{"wrong request refused", "right request committed", "deposed before the answer"}},
	Assertions: []harness.Assertion{
		{Name: "only the exact request commits", Text: "every request with anything wrong is refused, whatever else is right", Check: func(r *harness.Run) string { return harness.State[forged](r).accepted }},
		{Name: "authority is compared first", Text: "a stale master, epoch or set epoch is told so, whatever set it asks for", Check: func(r *harness.Run) string { return harness.State[forged](r).order }},
		{Name: "dead, unknown and other lives are refused", Text: "no committed set names a broker that was unknown, dead or another life when it was proposed", Check: func(r *harness.Run) string { return harness.State[forged](r).member }},
		{Name: "the right request is taken", Text: "re-affirming the set by exact authority raises the set epoch by one", Check: func(r *harness.Run) string { return harness.State[forged](r).refused }},
		{Name: "refused requests change nothing", Text: "every committed set was proposed by a master, or is the postman's exact request", Check: func(r *harness.Run) string {
			for i := range r.Judge.Events {
				e := &r.Judge.Events[i]
				if e.Kind != event.SetAltered {
					continue
				}
				_, ok := r.Judge.First(event.AlterProposed, func(p event.Event) bool {
					return p.Epoch == e.Epoch && p.SetEpoch == e.SetEpoch-1 && p.Set.Equal(e.Set) && p.At <= e.At
				})
				if !ok && !slices.Contains(harness.State[forged](r).sent, alterName(e.Epoch, e.SetEpoch-1, e.Set)) {
					return fmt.Sprintf("set %v with set epoch %d was committed at %s and nobody with authority proposed it", e.Set, e.SetEpoch, harness.Instant(e.At))
				}
			}
			return ""
		}},
		{Name: "a late answer after demotion moves nobody", Text: "once a master is deposed it adopts no set of its old epoch", Check: func(r *harness.Run) string {
			gone := map[string]ha.MasterEpoch{}
			for i := range r.Judge.Events {
				e := &r.Judge.Events[i]
				switch e.Kind {
				case event.Demoted:
					gone[e.Node] = max(gone[e.Node], e.Epoch)
				case event.Started:
					delete(gone, e.Node)
				case event.SetAdopted:
					if e.Epoch <= gone[e.Node] {
						return fmt.Sprintf("%s adopted set epoch %d of epoch %d at %s, after it was deposed", e.Node, e.SetEpoch, e.Epoch, harness.Instant(e.At))
					}
				}
			}
			return ""
		}},
		steps.NoLoss,
	},
}

// forged is what the forged requests came to.
type forged struct {
	accepted, order, member, refused string
	sent                             []string // exact requests that may commit
}

func alterName(epoch ha.MasterEpoch, base ha.SetEpoch, set ha.IDs) string {
	return fmt.Sprintf("%d/%d/%v", epoch, base, set)
}

// forgeAlters posts a request with drawn faults in it every fraction of a second.
func forgeAlters(r *harness.Run, f *sim.Fault) {
	rnd := prng.New(prng.Hash(uint64(f.Arg)))
	var tick func()
	tick = func() {
		if r.Healed > 0 {
			return
		}
		if rec, ok := newestRecord(r); ok && rec.Elected() && !rec.Lost {
			forgeAlter(r, rnd, &rec)
		}
		r.After(time.Duration(rnd.Between(int64(50*time.Millisecond), int64(300*time.Millisecond))), tick)
	}
	tick()
}

// newestRecord is the record of group a as the controller holds it that applied most.
func newestRecord(r *harness.Run) (controller.Record, bool) {
	c, _ := r.MostApplied()
	if c == nil {
		return controller.Record{}, false
	}
	return c.Record(harness.GroupName(0))
}

// wrong is what is wrong with a forged request.
type wrong struct {
	master, epoch, set, life, member bool
	what                             string
}

// forgeAlter posts one request to every controller: the leader answers.
func forgeAlter(r *harness.Run, rnd *prng.Source, rec *controller.Record) {
	h := wire.AlterSyncStateSetRequest{BrokerName: rec.Group, ClusterName: rec.Cluster, MasterBrokerID: rec.Master, MasterEpoch: rec.Epoch,
		Identity: wire.Identity{Store: rec.MasterAt.Store, Boot: rec.MasterAt.Boot}, Floor: 0, MinInSync: int32(r.Setup.Min)}
	body := wire.SyncStateSetBody{SyncStateSet: slices.Clone(rec.Set), SyncStateSetEpoch: rec.SetEpoch}
	var x wrong
	spoil := func(flag *bool, what string) { *flag, x.what = true, x.what+" "+what }
	if rnd.Chance(1, 3) {
		spoil(&x.master, "another master")
		h.MasterBrokerID = h.MasterBrokerID%3 + 1
		body.SyncStateSet = body.SyncStateSet.With(h.MasterBrokerID)
	}
	if rnd.Chance(1, 3) {
		spoil(&x.epoch, "another epoch")
		h.MasterEpoch = max(1, h.MasterEpoch+ha.MasterEpoch(rnd.Between(-1, 1)))
		if h.MasterEpoch == rec.Epoch {
			h.MasterEpoch++
		}
	}
	if rnd.Chance(1, 3) {
		spoil(&x.set, "another set epoch")
		body.SyncStateSetEpoch += ha.SetEpoch(harness.Pick(rnd, int64(-1), int64(50)))
	}
	if rnd.Chance(1, 4) {
		spoil(&x.life, "another life of the master")
		h.Boot++
	}
	spoilMember(r, rnd, rec, &body, spoil, &x)
	h.Members = livesOf(r, rec, body.SyncStateSet, x.what)
	if x.what == "" {
		if rnd.Chance(9, 10) && len(harness.State[forged](r).sent) > 0 {
			return // the right request often moves the set epoch under the master's feet
		}
		harness.State[forged](r).sent = append(harness.State[forged](r).sent, alterName(rec.Epoch, rec.SetEpoch, rec.Set))
	}
	before := *rec
	for i := range r.Setup.Controllers {
		r.Post.Post(harness.Addr(harness.ControllerNode(i), harness.ControllerPort), wire.NewRequest(wire.ReqAlterSyncStateSet, 0, h, wire.MarshalBody(body)), func(f *wire.Frame) {
			judgeAlter(r, f, &before, &x)
		})
	}
}

// spoilMember names a broker that may not be in the set.
func spoilMember(r *harness.Run, rnd *prng.Source, rec *controller.Record, body *wire.SyncStateSetBody, spoil func(*bool, string), x *wrong) {
	switch rnd.Intn(8) {
	case 0:
		spoil(&x.member, "an unknown member")
		body.SyncStateSet = body.SyncStateSet.With(77)
	case 1:
		for i := range r.Setup.Replicas {
			n := harness.BrokerNode(0, i)
			if id := r.IDOf(n); id > 0 && !rec.Set.Has(id) && r.BrokerAt(n) == nil && downFor(r, n) > int64(r.Setup.HeartbeatTimeout+r.Setup.ScanInterval+time.Second) {
				spoil(&x.member, "a dead member")
				body.SyncStateSet = body.SyncStateSet.With(id)
				return
			}
		}
	case 2:
		if len(rec.Set) > 1 {
			spoil(&x.member, "another life of a member")
		}
	case 3:
		spoil(&x.member, "a set without its master")
		body.SyncStateSet = body.SyncStateSet.Without(rec.Master)
	}
}

// downFor is how long a node has been down.
func downFor(r *harness.Run, node string) int64 {
	for i := len(r.Judge.Lives) - 1; i >= 0; i-- {
		if l := r.Judge.Lives[i]; l.Node == node {
			if l.Phase == sim.Down {
				return r.World.Now() - r.Judge.LivesAt[i]
			}
			return 0
		}
	}
	return 0
}

// livesOf names the registered lives of a set, one of them wrongly if asked to.
func livesOf(r *harness.Run, rec *controller.Record, set ha.IDs, what string) (out wire.Members) {
	spoilt := false
	for _, id := range set {
		for i := range rec.Members {
			if m := &rec.Members[i]; m.ID == id {
				life := m.Incarnation()
				if containsWord(what, "another life of a member") && id != rec.Master && !spoilt {
					life.Boot++
					spoilt = true
				}
				out = append(out, life)
			}
		}
	}
	return out
}

func containsWord(text, part string) bool {
	for i := 0; i+len(part) <= len(text); i++ {
		if text[i:i+len(part)] == part {
			return true
		}
	}
	return false
}

// judgeAlter compares an answer with what was wrong with its request.
func judgeAlter(r *harness.Run, f *wire.Frame, before *controller.Record, x *wrong) {
	code := f.Head.Code
	now, ok := newestRecord(r)
	moved := !ok || now.Epoch != before.Epoch || now.Lost || now.SetEpoch != before.SetEpoch && x.what != "" || now.MasterAt != before.MasterAt
	set := func(to *string, format string, args ...any) {
		if *to == "" {
			*to = fmt.Sprintf("request with%s at epoch %d set epoch %d: ", x.what, before.Epoch, before.SetEpoch) + fmt.Sprintf(format, args...)
		}
	}
	switch {
	case code == wire.CodeNotLeader || code == wire.CodeSystemBusy:
	case x.what == "" && code == wire.CodeSuccess:
		r.Mark("right request committed")
		var h wire.AlterSyncStateSetResponse
		if err := f.Header(&h); err != nil || h.NewSyncStateSetEpoch != before.SetEpoch+1 {
			set(&harness.State[forged](r).refused, "answered with set epoch %d, %v", h.NewSyncStateSetEpoch, err)
		}
	case x.what == "":
		if !moved && now.SetEpoch == before.SetEpoch && code != wire.CodeBrokerNotAlive {
			set(&harness.State[forged](r).refused, "refused with %d: %s", code, f.Head.Remark)
		}
	case code == wire.CodeSuccess && !moved:
		if x.member && !x.master && !x.epoch && !x.set && !x.life {
			set(&harness.State[forged](r).member, "it was accepted")
		}
		set(&harness.State[forged](r).accepted, "it was accepted")
	case code == wire.CodeSuccess:
		set(&harness.State[forged](r).accepted, "it was accepted while the record moved")
	default:
		r.Mark("wrong request refused")
		if moved || x.member {
			return
		}
		want := wire.CodeFencedSetEpoch
		switch {
		case x.master || x.life:
			want = wire.CodeInvalidMaster
		case x.epoch:
			want = wire.CodeFencedMasterEpoch
		}
		if code != want {
			set(&harness.State[forged](r).order, "answered with %d, want %d: %s", code, want, f.Head.Remark)
		}
	}
}

// lateAnswer deposes a master while its proposal has no answer: the leading
// controller stops in the middle, another deposes the master, the first goes on.
func lateAnswer(r *harness.Run, f *sim.Fault) {
	m, b, leader := r.One("@master/a"), r.One("@slave/a/0"), r.One("@leader")
	rest := steps.Others(r.Resolve("@controllers"), leader)
	r.On(event.AlterProposed, func(e event.Event) bool { return e.Node == m }, func(e event.Event) {
		epoch := e.Epoch
		// Under a count policy, the election waits for this slave.
		r.On(event.ElectionFailed, func(event.Event) bool { return r.BrokerAt(b) == nil }, func(event.Event) { r.Strike(sim.Start, 0, b) })
		r.Strike(sim.Pause, time.Duration(f.For), leader)
		r.Sever(sim.Cut, 20*time.Second+r.Setup.Patience(), []string{m}, rest)
		r.On(event.Demoted, func(e event.Event) bool { return e.Node == m && e.Epoch == epoch }, func(event.Event) {
			r.Mark("deposed before the answer")
		})
	})
	kind := sim.CrashExit
	if !r.Setup.All && r.Setup.Count > 1 {
		kind = sim.Stop // a crash can break its claim, and then no election deposes the master
	}
	r.Strike(kind, 25*time.Second+r.Setup.Patience(), b)
}
