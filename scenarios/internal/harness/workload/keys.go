package workload

import (
	"bytes"
	"math"
	"time"

	"lockstep/checker"
	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/internal/prng"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness/cluster"
	"lockstep/scenarios/internal/harness/judge"
	"lockstep/scenarios/internal/harness/load"
	"lockstep/scenarios/internal/harness/setup"
)

// Marks of ProbeKeys.
const (
	KeyFound  = "message found by key"
	KeyAbsent = "key known to be absent"
)

const keyProbePeriod = time.Second

// keyProbe looks up keys that it reads from the brokers' disks.
type keyProbe struct {
	run         *cluster.Cluster
	post        *load.Postman
	rnd         *prng.Source
	truncations int // counts the truncations at all brokers; a query that spans one is not judged
	// truncatedAt is where each node last truncated its log: a stale index misses what follows.
	truncatedAt map[string]ha.LogOffset
}

// ProbeKeys queries the brokers by key through post until the load stops, and judges the answers.
func ProbeKeys(r *cluster.Cluster, post *load.Postman) {
	if r.Setup.LeavesOut("queries by key", noKeyIndex(r.Setup.View())) {
		return
	}
	p := &keyProbe{run: r, post: post, rnd: prng.New(prng.Hash(r.Seed, prng.HashString("keys"))), truncatedAt: map[string]ha.LogOffset{}}
	r.Each(event.Truncated, nil, func(e event.Event) { p.truncations, p.truncatedAt[e.Node] = p.truncations+1, e.Off })
	r.Each(event.Serving, nil, func(e event.Event) {
		if off, ok := p.truncatedAt[e.Node]; ok {
			p.ask(e.Node, off, 0)
		}
	})
	r.After(keyProbePeriod, p.tick)
}

func (p *keyProbe) tick() {
	r := p.run
	if r.Load.Stopped {
		return
	}
	r.After(keyProbePeriod, p.tick)
	if !r.Load.Offer() {
		return
	}
	node := setup.BrokerNode(p.rnd.Intn(r.Setup.Groups), p.rnd.Intn(r.Setup.Replicas))
	if b := r.BrokerAt(node); b != nil {
		status := b.Status()
		if status.Confirm < status.End {
			p.ask(node, status.Confirm, 0)
			return
		}
		off := ha.LogOffset(p.rnd.Between(0, int64(status.End)))
		p.ask(node, off-off%ha.LogOffset(r.Setup.SegmentBytes), off)
	}
}

// ask looks up the first message at or behind least, reading from the record boundary from.
// If there is none, it asks for a key that nobody sent.
func (p *keyProbe) ask(node string, from, least ha.LogOffset) {
	r := p.run
	group, id := setup.GroupOf(node), r.IDOf(node)
	key, at, stored := "never-sent", ha.LogOffset(0), []byte(nil)
	r.ScanLog(group, id, from, func(rec *checker.Record) {
		if stored == nil && rec.Log >= least {
			key, at, stored = rec.Key(), rec.Log, bytes.Clone(judge.Written(r.Truth).Cached(group, id, rec.Log, rec.Size))
		}
	})
	asked, truncations, machine := r.World.Now(), p.truncations, r.BrokerAt(node)
	query := &wire.QueryMessageRequest{Topic: setup.Topic, Key: key, MaxNum: 32, EndTimestamp: math.MaxInt64, Unique: p.rnd.Chance(1, 2)}
	addr := setup.Addr(node, setup.BrokerPort)
	p.post.Post(addr, wire.NewRequest(wire.ReqRelayHello, 0, nil, nil), nil) // so that the query is not forwarded
	p.post.Post(addr, wire.NewRequest(wire.ReqQueryMessage, 0, query, nil), func(f *wire.Frame) {
		mark := map[int32]string{wire.CodeSuccess: KeyFound, wire.CodeQueryNotFound: KeyAbsent}[f.Head.Code]
		if mark == "" || r.Judge.Checks.Skips(checker.KeyQuery, machine == nil || machine != r.BrokerAt(node) || truncations != p.truncations) {
			return
		}
		r.Mark(mark)
		if (mark == KeyFound) != (len(f.Body) > 0) {
			r.Fail("keys", "wrong-code", "%s answers a query for %s with code %d and %d bytes", node, key, f.Head.Code, len(f.Body))
		}
		serving, until := r.Judge.Serving(node)
		l := checker.Lookup{
			Key:      key,
			Messages: f.Body,
			Master:   serving != 0 || until >= asked,
			Confirm:  machine.Beliefs().Confirm,
			Stored:   stored != nil && bytes.Equal(stored, judge.Written(r.Truth).Cached(group, id, at, len(stored))) && r.Load.Used(key),
		}
		if name, text := l.Check(); name != "" {
			r.Fail("keys", name, "%s %s", node, text)
		}
	})
}
