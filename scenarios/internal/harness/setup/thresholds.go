package setup

import (
	"reflect"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"lockstep/internal/prng"
	"lockstep/node/broker"
	"lockstep/node/controller"
)

// Thresholds that no run of seconds would reach are drawn small, from the daemons' tables of options. A
// new numeric key is drawn without an edit here, unless it needs a floor.

// floors are the least values under which the load of a world can work. 0 keeps a key at its default.
var floors = map[string]int64{
	"maxTopics": 64, "maxGroups": 64, "maxOffsetRows": 64, "maxClients": 64, "maxSubscriptions": 4, "maxMessageSize": 4096,
	"transactionCheckMax": 0, "timerMaxDelaySec": 0, "brokerElectionPriority": 0, "maxWaiters": 16,
	"haTransferWindowBytes": 4096, "scrubBytesPerSecond": 4096,
	"restartedElectionWaitMillis": 0, // a short one gives up the last good copy
	"deduplicationMaxMessages":    0, // a small one lets a resend be stored twice
	// Daemons must agree on these, and a lease must outlast them.
	"controllerTickMillis": 0, "controllerElectionTicks": 0, "controllerElectionTimeoutMillis": 0, "writeLeaseMarginMillis": 0,
}

// The values that are drawn for a count, a size in bytes and a duration in milliseconds.
var (
	smallCounts  = []int64{1, 2, 3, 8, 64}
	smallSizes   = []int64{1, 64, 512, 4 << 10, 32 << 10, 256 << 10}
	smallPeriods = []int64{50, 500, 1000, 2000, 5000}
)

// threshold is a numeric key with its default.
type threshold struct {
	key    string
	usual  int64
	period bool
}

var thresholds = slices.Concat(thresholdsOf(reflect.ValueOf(broker.DefaultOptions())), thresholdsOf(reflect.ValueOf(controller.DefaultOptions())))

func thresholdsOf(options reflect.Value) (out []threshold) {
	for _, f := range reflect.VisibleFields(options.Type()) {
		key := f.Tag.Get("key")
		if key == "" || !ofDaemons(key) || f.Tag.Get("unit") != "" {
			continue
		}
		switch v := options.FieldByIndex(f.Index); {
		case f.Type == reflect.TypeFor[time.Duration]():
			out = append(out, threshold{key, v.Int() / int64(time.Millisecond), true})
		case v.CanInt() && f.Type.PkgPath() == "": // a named type is an enumeration or a percentage
			out = append(out, threshold{key, v.Int(), false})
		}
	}
	return out
}

// values are those below the default that a world may draw. A duration shrinks to a quarter at most, or to seconds.
func (t threshold) values() []int64 {
	floor, listed := floors[t.key]
	ladder := smallCounts
	if strings.Contains(t.key, "Bytes") || strings.Contains(t.key, "Size") {
		ladder = smallSizes
	}
	if t.period {
		ladder, floor = smallPeriods, max(floor, min(t.usual/4, 2000))
	}
	return slices.DeleteFunc(slices.Clone(ladder), func(v int64) bool { return v >= t.usual || v < floor || listed && floors[t.key] == 0 })
}

// IsSmallThreshold reports whether DrawThresholds can give a key this value.
func IsSmallThreshold(key, value string) bool {
	n, err := strconv.ParseInt(value, 10, 64)
	return err == nil && slices.ContainsFunc(thresholds, func(t threshold) bool { return t.key == key && slices.Contains(t.values(), n) })
}

// DrawThresholds makes some counts, sizes and durations small. It keeps the keys that are set, and takes
// only values that the daemons accept. A new key does not change what the others draw.
func (s *Setup) DrawThresholds(seed uint64) {
	if s.QueueSyncBytes == 0 { // so that brokers restart from a list of their queues
		s.QueueSyncBytes = Pick(prng.New(prng.Hash(seed, prng.HashString("queueSyncBytes"))), int64(512), int64(4<<10), int64(32<<10))
	}
	share := Pick(prng.New(seed), 2, 2, 6) // some thresholds matter only together
	for _, t := range thresholds {
		rnd, oneIn := prng.New(prng.Hash(seed, prng.HashString(t.key))), share
		if t.period {
			oneIn = 10
		}
		values := t.values()
		if !rnd.Chance(1, oneIn) || len(values) == 0 || s.hasLine(everybody, t.key) {
			continue
		}
		before := s.lines
		for _, v := range values[min(rnd.Intn(len(values)), rnd.Intn(len(values))):] { // the smaller ones more often
			s.DrawPolicy(t.key, strconv.FormatInt(v, 10))
			if s.readersAccept(t.key) {
				break
			}
			s.lines = before
		}
	}
}

// readersAccept is Validate for a new line that all daemons of a kind read alike. It asks only the first of each kind that has the key.
func (s *Setup) readersAccept(key string) bool {
	if slices.Contains(brokerKeys(), key) {
		b, err := s.readBroker(s.brokerText(0, BrokerNode(0, 0), true))
		if err != nil || b.Options.MaxMessageSize < s.BodyBytes {
			return false
		}
	}
	if slices.Contains(controllerKeys(), key) && s.Controllers > 0 {
		if _, err := s.readController(0); err != nil {
			return false
		}
	}
	return !slices.Contains(proxyKeys(), key) || s.ProxyOptions(ProxyNode(0)).Validate() == nil
}

// HasSmallLimit reports whether any limit of a broker is below its default.
func HasSmallLimit(o *broker.Options) bool {
	own := reflect.ValueOf(o).Elem()
	return slices.ContainsFunc(defaultLimits(), func(l defaultLimit) bool { return own.FieldByIndex(l.index).Int() < l.value })
}

// defaultLimit is a field of broker.Options.
type defaultLimit struct {
	index []int
	value int64
}

var defaultLimits = sync.OnceValue(func() (all []defaultLimit) {
	usual := reflect.ValueOf(broker.DefaultOptions())
	for _, f := range reflect.VisibleFields(usual.Type()) {
		isLimit := strings.HasPrefix(f.Name, "Max") || strings.HasPrefix(f.Name, "WaitTime") || strings.HasSuffix(f.Name, "Capacity")
		if v := usual.FieldByIndex(f.Index); isLimit && v.CanInt() {
			all = append(all, defaultLimit{f.Index, v.Int()})
		}
	}
	return all
})

// HasFewLocks reports whether a broker has less room for queue locks than by default.
func HasFewLocks(o *broker.Options) bool {
	return o.MaxQueueLocks < broker.DefaultOptions().MaxQueueLocks
}

// HasFewWaiters reports whether fewer requests than by default may wait for their records' confirmation.
func HasFewWaiters(o *broker.Options) bool {
	return o.MaxWaiters < broker.DefaultOptions().MaxWaiters
}

// HasFewPolls reports whether a broker has less room for a subscription's waiting pops than by default.
func HasFewPolls(o *broker.Options) bool {
	return o.PopPollingSize < broker.DefaultOptions().PopPollingSize
}
