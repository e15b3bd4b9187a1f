package bench

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"lockstep/chaos"
	"lockstep/internal/ha"
	"lockstep/storage"
	"lockstep/storage/vfs"
)

const (
	indexSendsName  = "index.sends"
	indexLookupName = "index.lookup"
	indexGrowthName = "index.growth"
	// lookupScale times Options.messages are searched: 10 million in a full run.
	lookupScale = 50
	lookups     = 500
)

// keyIndex measures the wanted rows of the key index.
func (o Options) keyIndex(ctx context.Context) error {
	if o.Wanted(indexLookupName) || o.Wanted(indexGrowthName) {
		if err := o.keyLookups(ctx); err != nil {
			return err
		}
	}
	if !o.Wanted(indexSendsName) {
		return nil
	}
	return o.compare(ctx, Row{Name: indexSendsName, What: "send rate with the key index over that without", Aim: 0.9},
		chaos.Options{Broker: []string{"messageIndexEnable=false"}}, chaos.Options{})
}

// keyLookups gives each size a store of its own, because a query's cost follows the store and not its topic.
func (o Options) keyLookups(ctx context.Context) error {
	dir, messages := filepath.Join(o.Data, "keys"), int64(o.messages)*lookupScale
	large, err := measureLookups(ctx, dir, messages)
	if err != nil {
		return err
	}
	if o.Wanted(indexLookupName) {
		o.Report(Row{Name: indexLookupName, What: fmt.Sprintf("99th percentile of a store's look-up by key among %d messages", messages), Unit: "ms",
			Timing: true, Measured: millis(large.p99), Aim: 10, Less: true, P50: millis(large.p50), P99: millis(large.p99),
			Note: fmt.Sprintf("indexing took %d ns a message", large.indexing.Nanoseconds()/messages)})
	}
	if !o.Wanted(indexGrowthName) {
		return nil
	}
	small, err := measureLookups(ctx, dir, messages/10)
	if err != nil {
		return err
	}
	o.Report(Row{Name: indexGrowthName, What: fmt.Sprintf("index files that a look-up reads among %d messages, over those among a tenth", messages),
		Measured: large.files / max(small.files, 1), Aim: 3, Less: true,
		Note: fmt.Sprintf("%.1f and %.1f files; medians of %v and %v", large.files, small.files, large.p50, small.p50)})
	return nil
}

type lookupCost struct {
	indexing, p50, p99 time.Duration
	files              float64 // that a look-up opens
}

// countedFS counts the index files that are opened.
type countedFS struct {
	vfs.FS
	opened atomic.Int64
}

func (c *countedFS) Open(name string) (vfs.File, error) {
	if strings.HasPrefix(name, "lockstep/index/") {
		c.opened.Add(1)
	}
	return c.FS.Open(name)
}

// measureLookups fills a store with messages that have two keys each, and looks some up.
func measureLookups(ctx context.Context, dir string, messages int64) (cost lookupCost, err error) {
	if err := vfs.MakeDir(dir); err != nil {
		return cost, err
	}
	files := &countedFS{FS: vfs.OS(dir)}
	s, _, err := storage.Open(files, storage.Options{Cluster: "bench", Group: "bench", Segment: segment, RequirePropCRC: true, Entropy: rand.Reader})
	if err != nil {
		return cost, err
	}
	defer func() { err = errors.Join(err, s.Close(), os.RemoveAll(dir)) }()
	end, err := writeKeyedLog(ctx, s, messages)
	if err != nil {
		return cost, err
	}
	began := time.Now()
	for more := true; more; {
		r := storage.Do(s, storage.Op{Kind: storage.OpIndex, Off: end, Max: 8 << 20})
		if r.Err != nil {
			return cost, r.Err
		}
		more = r.More || r.Offset < int64(end)
	}
	cost.indexing = time.Since(began)
	files.opened.Store(0)
	took := make([]time.Duration, lookups)
	for i := range took {
		query := &storage.KeyQuery{Topic: topic, Key: orderKey(messages * int64(i) / lookups), EndMillis: math.MaxInt64, MaxMsgs: 64, MaxBytes: 1 << 20}
		began = time.Now()
		r := storage.Do(s, storage.Op{Kind: storage.OpLookup, Key: query, Off: end, Confirm: end})
		took[i] = time.Since(began)
		if _, reason := storage.DecodeRecord(r.Bytes); r.Err != nil || reason != "" || r.Key.Incomplete != "" {
			return cost, errors.Join(r.Err, fmt.Errorf("%s was not found exactly once", query.Key))
		}
	}
	slices.Sort(took)
	cost.p50, cost.p99 = took[lookups/2], took[lookups*99/100]
	cost.files = float64(files.opened.Load()) / lookups
	return cost, nil
}

func orderKey(i int64) string { return "order-" + strconv.FormatInt(i, 10) }

func writeKeyedLog(ctx context.Context, s *storage.Store, messages int64) (end ha.LogOffset, err error) {
	var batch []byte
	extend := func(n int) []byte {
		batch, end = append(batch, make([]byte, n)...), end+ha.LogOffset(n)
		return batch[len(batch)-n:]
	}
	d := storage.Draft{Topic: topic, Body: []byte("x"), PropCRC: true}
	for i := range messages {
		d.Properties = storage.AppendProperty(d.Properties[:0], storage.PropKeys, orderKey(i))
		d.Properties = storage.AppendProperty(d.Properties, storage.PropUniqueKey, "7F00000100010000"+strconv.FormatInt(1<<60+i, 16))
		p, err := storage.PrepareRecord(nil, &d)
		if err != nil {
			return 0, err
		}
		if rest, blank := storage.NeedsBlank(end, p.Size(), segment); blank {
			storage.Blank(extend(int(rest)))
		}
		at := end
		p.Place(extend(p.Size()), i, at, 1)
		if len(batch) >= markEvery || i == messages-1 {
			r := storage.Do(s, storage.Op{Kind: storage.OpAppend, Off: end - ha.LogOffset(len(batch)), Data: [][]byte{batch}, Sync: true})
			if err := errors.Join(r.Err, ctx.Err()); err != nil {
				return 0, err
			}
			batch = batch[:0]
		}
	}
	return end, nil
}
