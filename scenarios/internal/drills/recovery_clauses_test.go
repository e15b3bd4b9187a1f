package drills

import (
	"strings"
	"testing"
	"time"

	"lockstep/checker"
	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/node/broker"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/drills/fencing"
	"lockstep/scenarios/internal/harness"
	"lockstep/sim"
)

// group3 is a run of one group whose brokers 1, 2 and 3 are at a1, a2 and a3, and whose
// master was broker 1 of epoch 1 when the fault came, at 20 s.
func group3(events ...event.Event) *harness.Run {
	s := harness.StandardSetup()
	s.Groups = 1
	r := seen(s, nil, events...)
	for i := range 3 {
		r.Truth.Group(harness.GroupName(0)).At[i+1] = harness.Seat{Node: harness.BrokerNode(0, i)}
		r.Truth.IDs[harness.BrokerNode(0, i)] = ha.BrokerID(i + 1)
	}
	r.Judge.Roles = []harness.RoleChange{{At: 5, Group: harness.GroupName(0), Master: 1, Epoch: 1, SetEpoch: 1, Set: "{1}"}}
	r.Healed = 80e9
	return r
}

// in makes an event of group a.
func in(at int64, e event.Event) event.Event {
	e.At, e.Group = at*1e9, harness.GroupName(0)
	return e
}

// wanted compares what a clause says with the beginning that is expected, "" for a
// clause that holds.
func wanted(t *testing.T, name, got, want string) {
	t.Helper()
	if (got == "") != (want == "") || !strings.Contains(got, want) {
		t.Errorf("%s: %q, want %q", name, got, want)
	}
}

// TestReturnClauseFails: the old master is fenced, follows, or is elected anew.
func TestReturnClauseFails(t *testing.T) {
	check := clauseOf(t, "A3", "old master returns fenced and follows")
	started := event.Event{Kind: event.Started, Node: "a1", At: 40e9}
	role := func(at int64, text string, epoch ha.MasterEpoch) event.Event {
		return event.Event{Kind: event.RoleApplied, Node: "a1", Text: text, Epoch: epoch, At: at * 1e9}
	}
	follows := event.Event{Kind: event.Following, Node: "a1", Epoch: 2, At: 43e9}
	for name, c := range map[string]struct {
		events []event.Event
		want   string
	}{
		"follows":          {[]event.Event{started, role(42, "slave", 2), follows}, ""},
		"never back":       {nil, "never came back"},
		"no role":          {[]event.Event{started}, "never learned a role"},
		"follows nobody":   {[]event.Event{started, role(42, "slave", 2)}, "follows nobody"},
		"serves at once":   {[]event.Event{started, {Kind: event.Serving, Node: "a1", Epoch: 1, At: 41e9}, role(42, "slave", 2), follows}, "before it learned a role"},
		"master by itself": {[]event.Event{started, role(42, "master", 1)}, "was not elected since"},
		"elected before":   {[]event.Event{in(30, event.Event{Kind: event.Elected, Broker: 1, Epoch: 2}), started, role(42, "master", 2)}, "was not elected since"},
		"elected anew":     {[]event.Event{started, in(41, event.Event{Kind: event.Elected, Broker: 1, Epoch: 2}), role(42, "master", 2)}, ""},
	} {
		r := group3(c.events...)
		r.Judge.Lives = []sim.LifeChange{{Node: "a1", Phase: sim.Down, Code: -1}}
		wanted(t, name, check(r), c.want)
	}
}

// TestElectedEarly: before the time-out a group is given a new master only if the old one
// is back already.
func TestElectedEarly(t *testing.T) {
	check := clauseOf(t, "A3", "not before the heartbeat time-out")
	for name, c := range map[string]struct {
		events []event.Event
		want   string
	}{
		"while it is away":          {[]event.Event{elects(26, 2, 2), says(27, "a1", event.Started, 0)}, "elected 6.0s after"},
		"another one started":       {[]event.Event{says(25, "a3", event.Started, 0), elects(26, 2, 2)}, "elected 6.0s after"},
		"when it is back":           {[]event.Event{says(25, "a1", event.Started, 0), elects(26, 2, 2)}, harness.Moot},
		"after the time-out, as is": {[]event.Event{elects(31, 2, 2)}, ""},
	} {
		r := group3(c.events...)
		r.Judge.Lives = []sim.LifeChange{{Node: "a1", Phase: sim.Down, Code: -1}}
		wanted(t, name, check(r), c.want)
	}
}

// TestPartitionClausesFail: each slave leaves the old master, only the majority elects,
// and the isolated log is cut.
func TestPartitionClausesFail(t *testing.T) {
	leave, elects, cut := clauseOf(t, "A5", "slaves leave the old master"), clauseOf(t, "A6", "the majority elects"), clauseOf(t, "A6", "the longer log does not win")
	elected := in(31, event.Event{Kind: event.Elected, Broker: 2, Epoch: 2, Set: ha.NewIDs(2)})
	barrier := in(32, event.Event{Kind: event.BarrierAppended, Node: "a2", Epoch: 2, Off: 500})
	third := in(33, event.Event{Kind: event.Following, Node: "a3", Epoch: 2, Off: 500})
	back := func(off ha.LogOffset) event.Event {
		return in(70, event.Event{Kind: event.Following, Node: "a1", Epoch: 2, Off: off})
	}
	side := &sim.Fault{Kind: sim.Cut, For: 40e9, Sides: [][]string{{"a1", "p1"}, {"a2", "a3"}}}
	for name, c := range map[string]struct {
		events             []event.Event
		leave, elects, cut string
	}{
		"as it should be":     {[]event.Event{elected, barrier, third, back(480)}, "", "", ""},
		"nobody":              {nil, harness.Moot, "nobody was elected", harness.Moot},
		"a slave stays":       {[]event.Event{elected, barrier, back(480)}, "a3 does not follow", "", ""},
		"a slave leaves late": {[]event.Event{elected, barrier, in(85, event.Event{Kind: event.Following, Node: "a3", Epoch: 2}), back(480)}, "a3 does not follow", "", ""},
		"the minority too": {[]event.Event{elected, barrier, third, in(40, event.Event{Kind: event.Elected, Broker: 1, Epoch: 3})},
			"", "a1 is elected", "is elected in epoch 3"},
		"too late":         {[]event.Event{in(65, elected), barrier, in(66, third), back(480)}, "", "nobody was elected", ""},
		"the tail stays":   {[]event.Event{elected, barrier, third, back(520)}, "", "", "keeps what it appended alone"},
		"member at once":   {[]event.Event{elected, barrier, third, in(60, event.Event{Kind: event.SetAltered, Epoch: 2, Set: ha.NewIDs(1, 2)})}, "", "", "before it followed"},
		"it never follows": {[]event.Event{elected, barrier, third}, "", "", "a1 never followed"},
	} {
		r := group3(c.events...)
		r.Judge.Struck = []harness.Struck{{At: 20e9, Fault: side}}
		wanted(t, name+": leave", leave(r), c.leave)
		wanted(t, name+": majority", elects(r), c.elects)
		wanted(t, name+": cut", cut(r), c.cut)
	}
	if got := elects(group3(elected)); got == "" {
		t.Error("a majority elects although nobody was isolated")
	}
}

// TestLeaderClausesFail: another controller leads soon, and the proposal ends soon after.
func TestLeaderClausesFail(t *testing.T) {
	leads, ends := clauseOf(t, "A7", "new leader"), clauseOf(t, "A7", "the change is retried or known to have failed")
	leader := func(at int64, node string, id ha.BrokerID) event.Event {
		return event.Event{Kind: event.LeaderChanged, Node: node, Broker: id, At: at * 1e9}
	}
	proposed := in(21, event.Event{Kind: event.AlterProposed, Node: "a1", Epoch: 1})
	for name, c := range map[string]struct {
		events      []event.Event
		leads, ends string
	}{
		"as it should be":         {[]event.Event{leader(22, "c2", 3), proposed, in(30, event.Event{Kind: event.SetAltered})}, "", ""},
		"elected instead":         {[]event.Event{leader(22, "c2", 3), proposed, in(30, event.Event{Kind: event.Elected})}, "", ""},
		"nobody":                  {[]event.Event{proposed}, "another controller leads since", "no set was committed"},
		"the one that was struck": {[]event.Event{leader(22, "c2", 1), leader(22, "c1", 2), proposed}, "another controller leads since", "no set was committed"},
		"late":                    {[]event.Event{leader(27, "c2", 3), proposed, in(50, event.Event{Kind: event.SetAltered})}, "another controller leads since", "no set was committed"},
		"no leader is known":      {[]event.Event{leader(22, "c2", 0)}, "another controller leads since", harness.Moot},
	} {
		r := group3(c.events...)
		r.Judge.Struck = []harness.Struck{{At: 20e9, Fault: &sim.Fault{Kind: sim.CrashExit, Nodes: []string{"c1"}}}}
		wanted(t, name+": leads", leads(r), c.leads)
		wanted(t, name+": ends", ends(r), c.ends)
	}
	if leads(group3(leader(22, "c2", 3))) == "" {
		t.Error("no controller was struck and another leads")
	}
}

// TestRecoversByItself: what comes with the healing of everything does not count.
func TestRecoversByItself(t *testing.T) {
	check := clauseOf(t, "A8", "recovers by itself")
	faults := []*sim.Fault{harness.Isolate(sim.Trigger{At: 20e9}, 30*time.Second, "@leader", "@follower/0")}
	for name, c := range map[string]struct {
		leads, acks int64
		want        string
	}{
		"in time": {52, 60, ""}, "leader late": {81, 60, "no controller leads"}, "acks late": {52, 80, "acknowledged nothing"}, "acks before": {52, 49, "acknowledged nothing"},
	} {
		r := group3(event.Event{Kind: event.LeaderChanged, Node: "c1", Broker: 1, At: c.leads * 1e9})
		r.Plan = &sim.Plan{Faults: faults}
		r.Judge.AckLog = []harness.AckSeen{{At: c.acks * 1e9, Group: harness.GroupName(0)}}
		wanted(t, name, check(r), c.want)
	}
}

// TestHandlersClauseFails: an acknowledgement before the broker was writable is told,
// and a run in which nobody asked too soon says nothing.
func TestHandlersClauseFails(t *testing.T) {
	check := clauseOf(t, "C2", "handlers refuse until ready")
	writable := event.Event{Kind: event.Writable, Node: "a1", Epoch: 1, At: 30e9}
	for name, c := range map[string]struct {
		acks    []harness.AckSeen
		refused []harness.RefusedSeen
		want    string
	}{
		"refused, then acknowledged": {[]harness.AckSeen{{At: 31e9, Node: "a1", Epoch: 1}}, []harness.RefusedSeen{{At: 29e9, Node: "a1", Code: wire.CodeServiceNotAvailable}}, ""},
		"too soon":                   {[]harness.AckSeen{{At: 29e9, Node: "a1", Epoch: 1}}, nil, "before it was writable"},
		"in another epoch":           {[]harness.AckSeen{{At: 31e9, Node: "a1", Epoch: 2}}, nil, "before it was writable"},
		"nobody asked":               {[]harness.AckSeen{{At: 31e9, Node: "a1", Epoch: 1}}, []harness.RefusedSeen{{At: 32e9, Node: "a1"}}, harness.Moot},
	} {
		r := group3(writable)
		r.Judge.AckLog, r.Judge.RefusedLog = c.acks, c.refused
		wanted(t, name, check(r), c.want)
	}
}

// TestWaitsFor: a group that is down is excused when the controllers say, since they
// last elected, that they wait for who is lost.
func TestWaitsFor(t *testing.T) {
	failed := func(at int64, awaited ...ha.BrokerID) event.Event {
		return in(at, event.Event{Kind: event.ElectionFailed, Set: awaited})
	}
	for name, c := range map[string]struct {
		events []event.Event
		want   ha.IDs
	}{
		"two":           {[]event.Event{failed(30, 1, 3)}, ha.IDs{1, 3}},
		"the newest":    {[]event.Event{failed(30, 1), failed(31, 12)}, ha.IDs{12}},
		"elected since": {[]event.Event{failed(30, 1), in(31, event.Event{Kind: event.Elected})}, nil},
		"for nobody":    {[]event.Event{failed(30)}, nil},
	} {
		if got := group3(c.events...).Awaited(harness.GroupName(0)); !got.Equal(c.want) {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
	}
}

// TestNoticesAlone: who asked before its notice came did not learn an epoch by notice.
func TestNoticesAlone(t *testing.T) {
	elected := in(30, event.Event{Kind: event.Elected, Broker: 2, Epoch: 2})
	applied := event.Event{Kind: event.RoleApplied, Node: "a3", Epoch: 2, At: 31e9}
	told := fencing.Moment{Node: "a3", At: 30.4e9}
	for name, c := range map[string]struct {
		notices, polls []fencing.Moment
		want           int
	}{
		"nobody asked":             {[]fencing.Moment{told}, nil, 1},
		"it asked before":          {[]fencing.Moment{told}, []fencing.Moment{{Node: "a3", At: 29e9}}, 1},
		"another asked":            {[]fencing.Moment{told}, []fencing.Moment{{Node: "a1", At: 30.1e9}}, 1},
		"it asked afterwards":      {[]fencing.Moment{told}, []fencing.Moment{{Node: "a3", At: 32e9}}, 1},
		"it asked when it heard":   {[]fencing.Moment{told}, []fencing.Moment{{Node: "a3", At: 30.4e9}}, 1},
		"it had asked":             {[]fencing.Moment{told}, []fencing.Moment{{Node: "a3", At: 30.3e9}}, 0},
		"no notice":                {nil, nil, 0},
		"another's notice":         {[]fencing.Moment{{Node: "a1", At: 30.4e9}}, []fencing.Moment{{Node: "a3", At: 30.5e9}}, 0},
		"of an earlier election":   {[]fencing.Moment{{Node: "a3", At: 29e9}}, []fencing.Moment{{Node: "a3", At: 30.5e9}}, 0},
		"the notice came too late": {[]fencing.Moment{{Node: "a3", At: 31.5e9}}, []fencing.Moment{{Node: "a3", At: 30.5e9}}, 0},
	} {
		w := &fencing.Ways{Run: group3(elected, applied), Notices: c.notices, Polls: c.polls}
		if got := w.Alone(); got != c.want {
			t.Errorf("%s: %d, want %d", name, got, c.want)
		}
	}
}

// TestFloorClauseFails: an acknowledgement below the floor is told from the moment of
// the shrink on, and a set that is large enough goes on to acknowledge.
func TestFloorClauseFails(t *testing.T) {
	check := clauseOf(t, "A1", "writes as the floor says")
	shrink := func(ids ...ha.BrokerID) event.Event {
		return in(30, event.Event{Kind: event.SetAltered, Epoch: 1, Set: ha.NewIDs(ids...)})
	}
	grown := in(40, event.Event{Kind: event.SetAltered, Epoch: 1, Set: ha.NewIDs(1, 2, 3)})
	for name, c := range map[string]struct {
		set  event.Event
		acks []int64 // tenths of seconds
		want string
	}{
		"enough":                     {shrink(1, 2), []int64{300, 320}, ""},
		"enough, and only at once":   {shrink(1, 2), []int64{300, 305}, "nothing was acknowledged"},
		"too few":                    {shrink(1), []int64{299, 400}, ""},
		"too few, and right at once": {shrink(1), []int64{301}, "below floor 2"},
	} {
		for _, counted := range []bool{false, true} { // two by the floor, or two that have to acknowledge
			r := group3(c.set, grown)
			if counted {
				r.Setup.All, r.Setup.Count, r.Setup.Min = false, 2, 1
			}
			r.Judge.Roles[0].Set = "{1 2 3}"
			for _, at := range c.acks {
				r.Judge.AckLog = append(r.Judge.AckLog, harness.AckSeen{At: at * 1e8, Group: harness.GroupName(0)})
			}
			wanted(t, name, check(r), c.want)
		}
	}
}

// TestShrinkClauseFails: a silent slave stays for as long as the option says, and no
// longer than one look at the set after that.
func TestShrinkClauseFails(t *testing.T) {
	check := clauseOf(t, "A1", "shrink in time")
	for name, c := range map[string]struct {
		kind sim.FaultKind
		took time.Duration // the options say 8 s and 1 s
		want string
	}{
		"silent":              {sim.CrashSilent, 8500 * time.Millisecond, ""},
		"silent, and at once": {sim.CrashSilent, time.Second, "took 1.0s"},
		"silent, and late":    {sim.CrashSilent, 11 * time.Second, "took 11.0s"},
		"exit, and at once":   {sim.CrashExit, time.Second, ""},
		"exit, and late":      {sim.CrashExit, 11 * time.Second, "took 11.0s"},
		"connection ended":    {sim.CrashSilent, 20 * time.Second, ""},
		"connection kept":     {sim.CrashSilent, 18 * time.Second, "took 18.0s"},
	} {
		shrink := in(0, event.Event{Kind: event.SetAltered, Epoch: 1, Set: ha.NewIDs(1, 2)})
		shrink.At = 20e9 + int64(c.took)
		r := group3(shrink)
		r.Setup.NotCatchup, r.Setup.CheckSet = 8*time.Second, time.Second
		if strings.HasPrefix(name, "connection") {
			r.Setup.NotCatchup = time.Minute // connections end after 20 s of silence
		}
		r.Judge.Roles[0].Set = "{1 2 3}"
		r.Judge.Struck = []harness.Struck{{At: 20e9, Fault: &sim.Fault{Kind: c.kind, Nodes: []string{"a3"}}}}
		wanted(t, name, check(r), c.want)
	}
}

// TestReentryClauseFails: the old master is back only where it follows from, at most, the
// begin of the new epoch, and a set names it afterwards.
func TestReentryClauseFails(t *testing.T) {
	check := clauseOf(t, "A4", "old master re-enters")
	before := []event.Event{in(31, event.Event{Kind: event.Elected, Broker: 2, Epoch: 2, Set: ha.NewIDs(2)}), in(32, event.Event{Kind: event.BarrierAppended, Node: "a2", Epoch: 2, Off: 500}),
		in(40, event.Event{Kind: event.Started, Node: "a1"})}
	follows := func(off ha.LogOffset) event.Event {
		return in(41, event.Event{Kind: event.Following, Node: "a1", Epoch: 2, Off: off})
	}
	named := in(42, event.Event{Kind: event.SetAltered, Epoch: 2, Set: ha.NewIDs(1, 2)})
	for name, c := range map[string]struct {
		after []event.Event
		want  string
	}{
		"as it should be": {[]event.Event{follows(500), named}, ""},
		"keeps its tail":  {[]event.Event{follows(600), named}, "keeps what it appended alone"},
		"never named":     {[]event.Event{follows(500)}, "no set names broker 1"},
		"never follows":   {nil, "never followed"},
	} {
		r := group3(append(before[:3:3], c.after...)...)
		r.Judge.Lives = []sim.LifeChange{{Node: "a1", Phase: sim.Down, Code: -1}}
		wanted(t, name, check(r), c.want)
	}
}

// TestReentryIsAwaited: in this seed a throttled old master catches up only after the load has ended.
func TestReentryIsAwaited(t *testing.T) {
	d, err := harness.Find("A3")
	if err != nil {
		t.Fatal(err)
	}
	passes(t, d, 175000016)
}

// TestRebuildClausesFail: a replica that lost its store takes the log from a segment's
// begin, and is a member again.
func TestRebuildClausesFail(t *testing.T) {
	begins, back := clauseOf(t, "P-expired-prefix-bootstrap", "starts at a segment boundary"), clauseOf(t, "P-rot-then-crash", "it rebuilds")
	told := in(31, event.Event{Kind: event.RebuildNeeded, Node: "a3"})
	follows := func(at int64, off ha.LogOffset) event.Event {
		return in(at, event.Event{Kind: event.Following, Node: "a3", Off: off})
	}
	set := func(at int64, ids ...ha.BrokerID) event.Event {
		return in(at, event.Event{Kind: event.SetAltered, Set: ha.NewIDs(ids...)})
	}
	for name, c := range map[string]struct {
		events       []event.Event
		begins, back string
	}{
		"as it should be":   {[]event.Event{told, follows(32, 4096), set(33, 1, 2, 3)}, "", ""},
		"from the log's":    {[]event.Event{told, follows(32, 0), set(33, 1, 2, 3)}, "it follows from 0", ""},
		"inside a segment":  {[]event.Event{told, follows(32, 4097), set(33, 1, 2, 3)}, "it follows from 4097", ""},
		"only before":       {[]event.Event{follows(30, 4096), set(30, 1, 2, 3), told}, "it follows from 0", "no set names broker 3"},
		"the others' alone": {[]event.Event{told, follows(32, 4096), set(33, 1, 2)}, "", "no set names broker 3"},
	} {
		r := group3(c.events...)
		r.Setup.SegmentBytes, r.VictimNode = 4096, "a3"
		r.Stamps = map[string]int64{"passed": 30e9, "replaced": 31e9}
		wanted(t, name+": begins", begins(r), c.begins)
		wanted(t, name+": back", back(r), c.back)
	}
}

// TestOracleClauseFails: a loss that the ledger does not allow, and one that two copies of
// three and a lease exclude.
func TestOracleClauseFails(t *testing.T) {
	check := clauseOf(t, "A6", "loss is the oracle's")
	for name, c := range map[string]struct {
		count         int
		side          []string
		lost, allowed int
		want          string
	}{
		"nothing":               {2, []string{"a1", "p1"}, 0, 0, ""},
		"more than allowed":     {1, []string{"a1", "p1"}, 3, 2, "3 lost, 2 allowed"},
		"one copy":              {1, []string{"a1", "p1"}, 3, 3, ""},
		"two, and one cut off":  {2, []string{"a1", "p1"}, 3, 3, "with two copies of three"},
		"two, and both cut off": {2, []string{"a1", "p1", "a2"}, 3, 3, ""},
	} {
		r := group3()
		r.Setup.All, r.Setup.Count, r.Setup.Lease = false, c.count, broker.LeaseRequired
		r.Judge.Struck = []harness.Struck{{At: 20e9, Fault: &sim.Fault{Kind: sim.Cut, Sides: [][]string{c.side, {"a3"}}}}}
		r.Judge.Ledger.Counts = checker.Counts{Lost: c.lost, LossAllowed: c.allowed}
		wanted(t, name, check(r), c.want)
	}
}
