package steps

import (
	"encoding/binary"
	"fmt"
	"strings"
	"time"

	"lockstep/checker"
	"lockstep/node/broker"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness"
	"lockstep/storage"
)

const (
	selector       = "UNIQ_KEY IS NOT NULL AND (absent > 1 OR NOT (UNIQ_KEY ENDSWITH '1' OR UNIQ_KEY STARTSWITH 'p1'))"
	selectorPeriod = 200 * time.Millisecond
)

// selected is the selector's meaning, written without the broker's evaluator.
func selected(key string) bool { return !strings.HasSuffix(key, "1") && !strings.HasPrefix(key, "p1") }

// filteredReader pulls the first queue of the first group through an SQL92 filter.
type filteredReader struct {
	pulls    int
	next     int64
	skipped  map[int64]bool // by queue offset: an answer passed over it
	unwanted string         // a delivered key that the filter excludes
	matched  int64          // when the latest message came
}

// MasterAddr is where a client reaches the first group: at a proxy if there is one. It is "" without a master.
func MasterAddr(r *harness.Run) string {
	if r.Setup.Proxies > 0 {
		return harness.Addr(harness.ProxyNode(0), harness.ProxyPort+1)
	}
	if master := r.One("@master/a"); master != "" {
		return harness.Addr(master, harness.BrokerPort)
	}
	return ""
}

// ReadFiltered pulls through the postman until the faults are healed.
func ReadFiltered(r *harness.Run) {
	if r.Healed > 0 {
		return
	}
	r.Cluster.After(selectorPeriod, func() { ReadFiltered(r) })
	if !r.Load.Offer() {
		return
	}
	c := harness.State[filteredReader](r)
	if c.pulls++; c.skipped == nil {
		c.skipped = map[int64]bool{}
	}
	h := &wire.PullRequest{ConsumerGroup: "TOOLS_CONSUMER", Topic: harness.Topic, QueueOffset: c.next, MaxMsgNums: 32, SysFlag: wire.PullSubscription | wire.PullSuspend,
		SuspendTimeoutMillis: selectorPeriod.Milliseconds(), ExpressionType: wire.ExpressionSQL92, Subscription: selector}
	if c.pulls%3 == 0 { // older messages, which may be on disk, in answers that fill up
		h.QueueOffset, h.MaxMsgBytes = c.next/2, 1000
	}
	if addr := MasterAddr(r); addr != "" {
		pull := wire.NewRequest(wire.ReqPull, 0, h, nil)
		wire.Seal(&pull)
		r.Post.Post(addr, pull, func(f *wire.Frame) { c.take(r, h.QueueOffset, f) })
	}
}

func (c *filteredReader) take(r *harness.Run, from int64, f *wire.Frame) {
	h, err := f.PullResponse()
	if err != nil {
		return
	}
	if c.next = max(c.next, h.NextBeginOffset); f.Head.Code != wire.CodeSuccess && f.Head.Code != wire.CodePullRetryImmediately {
		return
	}
	delivered := map[int64]bool{}
	for rest := f.Body; len(rest) >= storage.MinRecord; {
		record, damage := storage.DecodeRecord(rest[:min(len(rest), int(binary.BigEndian.Uint32(rest)))])
		key, _ := storage.Property(record.Properties, "UNIQ_KEY")
		if damage != "" || !selected(string(key)) {
			c.unwanted = string(key) + damage
			return
		}
		delivered[record.QueueOffset], c.matched, rest = true, r.World.Now(), rest[record.Size():]
	}
	for offset := from; offset < h.NextBeginOffset; offset++ {
		c.skipped[offset] = c.skipped[offset] || !delivered[offset]
	}
}

// LastFiltered is when ReadFiltered last got a message.
func LastFiltered(r *harness.Run) int64 { return harness.State[filteredReader](r).matched }

// FilterIsExact compares what ReadFiltered got with what the unfiltered consumers read.
var FilterIsExact = harness.Assertion{Name: "the filter is exact", Text: "a filtered pull delivers only matches, and passes over none", Check: func(r *harness.Run) string {
	c, s := harness.State[filteredReader](r), &r.Setup
	if c.unwanted != "" {
		return "delivered " + c.unwanted
	}
	// Where the policy may lose visible messages, two readers can see different ones at one offset.
	stable := !s.Lossy() && (s.Mode == broker.ModeDLedger || s.Mode == broker.ModeController && s.All && !s.Unclean)
	if len(c.skipped) == 0 || r.Judge.Ledger.Counts.Lost > 0 || !stable {
		return harness.Moot
	}
	queue := harness.QueueName(harness.GroupName(0), harness.Topic, 0)
	for i := range r.Load.Ops {
		if op := &r.Load.Ops[i]; op.Kind == checker.Read && op.Queue == queue && c.skipped[op.Offset] && selected(op.Key) {
			return fmt.Sprintf("passed over %s at offset %d", op.Key, op.Offset)
		}
	}
	return ""
}}
