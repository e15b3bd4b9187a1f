package harness

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"lockstep/internal/ha"
	"lockstep/internal/prng"
	"lockstep/node/broker"
	"lockstep/node/client"
	"lockstep/sim"
)

// Victims are the replicas that may lose bytes in this run: one less than the floor in
// each group, fixed for the whole run.
func (s *Setup) Victims() (out []string) {
	for g := range s.Groups {
		for k := range min(s.Min, s.Replicas) - 1 {
			// The last ones by name: no role favours them for long.
			out = append(out, BrokerNode(g, s.Replicas-1-k))
		}
	}
	return out
}

// Setup is what a run draws from its seed: the shape of the cluster, the
// configuration of its nodes and the load. It is printed first, kept in plans and
// counted by sweeps.
type Setup struct {
	Mode    broker.Mode
	Variant Variant // one of the drill's, or empty
	Zones   int     // servers of each kind are spread over them in turn; 0 for none
	Dense   bool    // the run has its drill's dense form

	Groups      int // broker groups, 1–2
	Replicas    int // per group, 2, 3 or 5; in some random worlds 1
	Controllers int // 1, 3 or 5
	Namesrvs    int // 1–3
	PendingRate int // delayed and transactional messages a second; see UsePending
	Proxies     int // between clients and the cluster; 0 for none

	All     bool // allAckInSyncStateSet
	Count   int  // inSyncReplicas when All is off
	Min     int  // minInSyncReplicas
	Flush   broker.FlushDiskType
	Class   ha.AckClass
	Lease   broker.WriteLease
	Unclean bool // enableElectUncleanMaster

	HeartbeatTimeout time.Duration // controllerHeartBeatTimeoutMills
	ScanInterval     time.Duration // scanNotActiveBrokerInterval
	NotCatchup       time.Duration // haMaxTimeSlaveNotCatchup
	CheckSet         time.Duration // checkSyncStateSetPeriod
	LeaseDuration    time.Duration
	SlaveTimeout     time.Duration
	SegmentBytes     int64
	BatchBytes       int           // haTransferBatchSize
	Throttle         int64         // maxHaTransferByteInSecond, 0 = none
	Reserved         time.Duration // fileReservedTime of a drill about retention, 0: the default of days

	Profile client.Profile // whose failover behaviour the clients have

	Queues    int // of the drill's topic
	Clients   int // producers; two consumers watch
	Rate      int // sends per second over all producers and groups
	BodyBytes int // largest body

	CodecInLoop bool // every frame is encoded and decoded
	Linger      bool // idle machines wait a drawn moment before they settle
	CheckAll    bool // invariants of a machine after each of its batches, not every 16th
	WatchAll    bool // each watcher reads every queue, not its share of them
	Silent      bool // consumers never commit offsets
	Skew        bool // clocks differ and drift
	Wild        bool // the drill lets clocks leave the drift bound
	KeepReserve bool // stores keep a reserve file for a full disk, as the daemons do
	Pebble      bool // controllers keep their raft log in Pebble

	// World is how the simulated computers, disks and links behave. Options that are the
	// default there are neither printed nor kept in plans.
	World sim.Options

	FaultPhase time.Duration // from Ready until everything is healed; 0 leaves it to the drill

	Daemons []Option // what else brokers and controllers are configured with, by their own keys
}

// StandardSetup is the standard world (ARCHITECTURE.md, determinism and replay). It
// has 100 operations a second: 50 sends, and the reads of the 50 messages by the
// consumer that has their queue.
func StandardSetup() Setup {
	return Setup{
		Groups: 2, Replicas: 3, Controllers: 3, Namesrvs: 2,
		All: true, Count: 1, Min: 2, Flush: broker.SyncFlush, Class: ha.ClassDurable, Lease: broker.LeaseRequired,
		HeartbeatTimeout: 10 * time.Second, ScanInterval: 5 * time.Second, NotCatchup: 15 * time.Second, CheckSet: 5 * time.Second,
		LeaseDuration: 10 * time.Second, SlaveTimeout: 3 * time.Second, SegmentBytes: 1 << 20, BatchBytes: 32 << 10,
		Queues: 4, Clients: 4, Rate: 50, BodyBytes: 256, World: sim.DefaultOptions(),
	}
}

// Draw makes a setup from a seed, every field within its range. Drills pin what
// they are about afterwards.
func Draw(rnd *prng.Source) Setup {
	s := StandardSetup()
	s.Groups = Pick(rnd, 1, 1, 2)
	s.Replicas = Pick(rnd, 2, 3, 3, 3, 5)
	s.Controllers = Pick(rnd, 1, 3, 3, 3, 5)
	s.Namesrvs = Pick(rnd, 1, 2, 2, 3)
	s.drawPolicy(rnd)
	s.HeartbeatTimeout = Pick(rnd, 3*time.Second, 5*time.Second, 10*time.Second)
	s.ScanInterval = Pick(rnd, time.Second, 2*time.Second, 5*time.Second)
	s.NotCatchup = Pick(rnd, 3*time.Second, 8*time.Second, 15*time.Second)
	s.CheckSet = Pick(rnd, time.Second, 5*time.Second)
	s.LeaseDuration = Pick(rnd, 7*time.Second, 10*time.Second)
	s.SlaveTimeout = Pick(rnd, time.Second, 3*time.Second)
	s.SegmentBytes = Pick(rnd, int64(64<<10), int64(256<<10), int64(1<<20))
	s.BatchBytes = Pick(rnd, 4<<10, 32<<10, 256<<10)
	s.Throttle = Pick(rnd, int64(0), int64(0), int64(256<<10))
	s.Queues = Pick(rnd, 1, 4, 8)
	s.Clients = Pick(rnd, 4, 4, 6)
	s.Rate = Pick(rnd, 20, 50, 100)
	s.BodyBytes = Pick(rnd, 64, 256, 2048)
	s.CodecInLoop = rnd.Chance(1, 4)
	s.Skew = rnd.Chance(1, 2)
	return s
}

// drawHost draws how closely a run looks, how its machines are driven and who serves
// reads. It draws by itself, so that what else a seed means does not depend on it.
func (s *Setup) drawHost(rnd *prng.Source) {
	s.Linger = rnd.Chance(1, 4)
	s.CheckAll = rnd.Chance(1, 4)
	s.WatchAll = rnd.Chance(1, 4)
	s.Pebble = rnd.Chance(1, 8)
	s.World.SettleTwice = rnd.Chance(1, 4)
	s.World.Poison = rnd.Chance(1, 4)
	if rnd.Chance(1, 8) {
		s.Daemons = append(s.Daemons, Option{"slaveReadEnable", "true"})
	}
	if rnd.Chance(1, 3) { // in no run is a write large enough to be synced apart by itself
		s.Daemons = append(s.Daemons, Option{"maxSyncedWriteBytes", "0"})
	}
}

func (s *Setup) drawPolicy(rnd *prng.Source) {
	s.All = rnd.Chance(3, 4)
	s.Count = Pick(rnd, 1, 2)
	s.Min = Pick(rnd, 1, 2, 2)
	s.Flush = Pick(rnd, broker.SyncFlush, broker.SyncFlush, broker.AsyncFlush)
	s.Class = Pick(rnd, ha.ClassDurable, ha.ClassDurable, ha.ClassReceived)
	s.Lease = Pick(rnd, broker.LeaseRequired, broker.LeaseOff)
	s.Clamp()
}

// Lossy reports whether a power loss can cost a replica what was acknowledged.
func (s *Setup) Lossy() bool { return s.Class == ha.ClassReceived || s.Flush == broker.AsyncFlush }

// Silence is how long a master is silent at least before it counts as dead.
func (s *Setup) Silence() time.Duration {
	if grace := s.controllerOptions(0).SessionCloseGrace; grace >= 0 {
		return min(grace, s.HeartbeatTimeout)
	}
	return s.HeartbeatTimeout
}

// Replaced is how long after its last heartbeat a master is replaced at the latest.
func (s *Setup) Replaced() time.Duration {
	due := s.HeartbeatTimeout
	if s.Lease == broker.LeaseRequired {
		due = max(due, s.LeaseDuration)
	}
	return due + s.ScanInterval
}

// Copies is how many replicas have to be there for a send to succeed.
func (s *Setup) Copies() int {
	if s.All {
		return s.Min
	}
	return max(s.Min, s.Count)
}

// Patience is how much longer than any drawn setup this one waits before it replaces a
// master or leaves a slave out: a drill lasts longer by as much.
func (s *Setup) Patience() time.Duration {
	return max(0, s.Replaced()-15*time.Second, s.NotCatchup+s.CheckSet-20*time.Second) + s.ClientDelay()
}

// surelyKept is the age, nanoseconds, below which no clock of the run can make a
// message old enough for retention; 0 when nothing grows old in it.
func (s *Setup) surelyKept() int64 {
	switch {
	case s.Reserved == 0:
		return 0
	case s.Skew || s.World.WallOffsetMillis > 0: // wall clocks of two masters are minutes apart
		return 1
	}
	return int64(s.Reserved - time.Second)
}

// Pick draws one of the values.
func Pick[T any](rnd *prng.Source, options ...T) T { return options[rnd.Intn(len(options))] }

// Options lists the setup's fields by name, in a fixed order.
func (s *Setup) Options() []Option {
	var out []Option
	for _, f := range s.fields() {
		out = append(out, Option{f.name, f.get()})
	}
	out = slices.DeleteFunc(out, func(o Option) bool { return o == Option{"zones", "0"} || o == Option{variantOption, ""} })
	out = slices.DeleteFunc(out, func(o Option) bool { return o == Option{denseOption, "false"} || o == Option{"keepReserve", "false"} })
	out = slices.DeleteFunc(out, func(o Option) bool { return o == Option{pendingOption, "0"} })
	usual := sim.DefaultOptions()
	known := usual.Settings()
	for i, x := range s.World.Settings() {
		if x != known[i] {
			out = append(out, Option(x))
		}
	}
	out = slices.DeleteFunc(out, func(o Option) bool { return o == Option{FaultPhaseOption, "0s"} })
	return append(out, s.Daemons...)
}

// Apply sets a field by name; an unknown name or a value that cannot be read is an
// error that says what there is. Whether the value makes sense is for Validate.
func (s *Setup) Apply(name, value string) error {
	if own, spelt := inFiles[name]; spelt {
		name = own
	}
	var names []string
	for _, f := range s.fields() {
		names = append(names, f.name)
		if f.name != name {
			continue
		}
		if err := f.set(value); err != nil {
			return fmt.Errorf("%s=%s: %w", name, value, err)
		}
		return nil
	}
	if ofDaemons(name) {
		return s.setDaemons(name, value)
	}
	if other, err := s.World.Apply([]sim.Setting{{Name: name, Value: value}}); err != nil || len(other) == 0 {
		return err
	}
	return fmt.Errorf("no option is called %q; there are %s, and what brokers and controllers are configured with", name, strings.Join(names, ", "))
}

type field struct {
	name string
	get  func() string
	set  func(string) error
}

func intField[T ~int | ~int64](name string, p *T) field {
	return field{name, func() string { return strconv.FormatInt(int64(*p), 10) }, func(v string) error {
		n, err := strconv.ParseInt(v, 10, strconv.IntSize)
		if err != nil {
			return fmt.Errorf("write a whole number")
		}
		*p = T(n)
		return nil
	}}
}

func boolField(name string, p *bool) field {
	return field{name, func() string { return strconv.FormatBool(*p) }, func(v string) (err error) {
		if *p, err = strconv.ParseBool(v); err != nil {
			return fmt.Errorf("write true or false")
		}
		return nil
	}}
}

// timeField takes plain numbers as configuration files do: in the unit of the key.
func timeField(name string, p *time.Duration, unit time.Duration) field {
	return field{name, func() string { return p.String() }, func(v string) (err error) {
		if n, err := strconv.ParseInt(v, 10, 64); err == nil && n == n*int64(unit)/int64(unit) {
			*p = time.Duration(n) * unit
			return nil
		}
		if *p, err = time.ParseDuration(v); err != nil {
			return fmt.Errorf("write a time, such as 500ms, or a plain number as files have it")
		}
		return nil
	}}
}

// wordField is a small enumeration spelled as configuration spells it.
func wordField[T interface {
	~uint8
	String() string
}](name string, p *T, values ...T) field {
	return field{name, func() string { return (*p).String() }, func(v string) error {
		for _, x := range values {
			if x.String() == v {
				*p = x
				return nil
			}
		}
		return fmt.Errorf("write one of %v", values)
	}}
}

func (s *Setup) fields() []field {
	return []field{
		wordField("mode", &s.Mode, broker.ModeController, broker.ModeClassic, broker.ModeDLedger),
		variantField(&s.Variant), intField("zones", &s.Zones),
		intField("groups", &s.Groups), intField("replicas", &s.Replicas), intField("controllers", &s.Controllers),
		intField("namesrvs", &s.Namesrvs), boolField("allAckInSyncStateSet", &s.All), intField("inSyncReplicas", &s.Count),
		intField("minInSyncReplicas", &s.Min), wordField("flushDiskType", &s.Flush, broker.SyncFlush, broker.AsyncFlush),
		wordField("ackClass", &s.Class, ha.ClassReceived, ha.ClassDurable),
		wordField("writeLease", &s.Lease, broker.LeaseRequired, broker.LeaseOff, broker.LeaseOffered),
		boolField("enableElectUncleanMaster", &s.Unclean), timeField("controllerHeartBeatTimeout", &s.HeartbeatTimeout, time.Millisecond),
		timeField("scanNotActiveBrokerInterval", &s.ScanInterval, time.Millisecond), timeField("haMaxTimeSlaveNotCatchup", &s.NotCatchup, time.Millisecond),
		timeField("checkSyncStateSetPeriod", &s.CheckSet, time.Millisecond), timeField("writeLeaseDuration", &s.LeaseDuration, time.Millisecond),
		timeField("slaveTimeout", &s.SlaveTimeout, time.Millisecond), intField("mappedFileSizeCommitLog", &s.SegmentBytes),
		intField("haTransferBatchSize", &s.BatchBytes), intField("maxHaTransferByteInSecond", &s.Throttle), timeField("fileReservedTime", &s.Reserved, time.Hour),
		intField("queues", &s.Queues), intField("clients", &s.Clients), intField("rate", &s.Rate), intField("bodyBytes", &s.BodyBytes),
		wordField("clientProfile", &s.Profile, client.ProfileJava, client.ProfileGo, client.ProfileLockstep),
		boolField("codecInLoop", &s.CodecInLoop), boolField(denseOption, &s.Dense), boolField("keepReserve", &s.KeepReserve), boolField("linger", &s.Linger), boolField("checkAll", &s.CheckAll),
		boolField("watchAll", &s.WatchAll), boolField("skew", &s.Skew), boolField("wildClocks", &s.Wild), boolField("pebble", &s.Pebble),
		timeField(FaultPhaseOption, &s.FaultPhase, time.Millisecond),
		intField("proxies", &s.Proxies), intField(pendingOption, &s.PendingRate),
	}
}
