package costs

import (
	"flag"
	"regexp"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"testing"
	"time"

	"lockstep/internal/prng"
	"lockstep/internal/sample"
	"lockstep/node/wire"
)

var (
	only = flag.String("only", "", "try the variants, or the pairs of table and job, whose names match this regular expression")
)

const (
	seriesLength = 1000
	// A series also ends after so many bytes.
	fullSeriesBytes  = 16 * mib
	shortSeriesBytes = 4 * mib
	// Below the nightly's depth, one variant in sampleEvery is tried, beside knownFaults.
	sampleEvery = 300
)

// knownFaults are the variants that an earlier release has failed.
var knownFaults = regexp.MustCompile(`^(` + strings.Join([]string{
	`broker/11 body of lines`,
	`broker/15 header.queueId large`,
	`broker/34 body.consumerDataSet references`,
	`broker/225 body.groupConfigList empty entries`,
	`broker/200050 header.exp long number`,
	`broker/200050 unknown field`,
	`broker/200151 body.acks.0..b long`,
	`broker/310 compressed message`,
	`broker/3006 unchanged`,
	`grpc/SendMessage message.messages.body compressed`,
	`grpc/SendMessage message.messages.system_properties.keys many`,
}, "|") + `)$`)

var everyRequest []request

func requests(t *testing.T) []request {
	if everyRequest == nil {
		everyRequest = append(remotingRequests(t), grpcRequests()...)
		for i, r := range everyRequest {
			everyRequest[i].variants = append(slices.Clip(r.variants), r.unchanged())
		}
	}
	return everyRequest
}

// unchanged is the ordinary request as a variant. Being small, it shows the work that grows with a table.
func (r request) unchanged() variant {
	return variant{name: "unchanged", sizes: []int64{1}, make: func(f *fixtures, i int, _ int64) frame { return r.ordinary(f, i) }}
}

// The variants show little unless the ordinary requests get through their handlers' checks.
func TestOrdinaryRequestsGetFar(t *testing.T) {
	served, variants := 0, 0
	for _, r := range requests(t) {
		variants += len(r.variants)
		if strings.HasPrefix(r.name, "proxy-") {
			continue
		}
		c := newCluster(t, false)
		f := c.addFixtures()
		if got := c.connect(r.addr).ask(r.ordinary(f, 0)); got.code == wire.CodeSuccess || got == unanswered {
			served++
		} else {
			t.Logf("%s gets %d: %.120s", r.name, got.code, got.text)
		}
	}
	t.Logf("%d requests with %d variants; %d succeed as they are", len(everyRequest), variants, served)
	if served < 100 || variants < 3000 {
		t.Error("requests have lost their fields or their usual values")
	}
}

func TestEveryRequestKeepsItsBounds(t *testing.T) {
	runtime.LockOSThread() // for -times
	defer runtime.UnlockOSThread()
	defer debug.SetGCPercent(debug.SetGCPercent(400)) // the heap is small, and try collects when it measures
	wanted, seriesBytes := regexp.MustCompile(*only), int64(shortSeriesBytes)
	if sample.DepthOf(t) == sample.Nightly || *only != "" {
		seriesBytes = fullSeriesBytes
	}
	tried, longest, quick := 0, time.Duration(0), sample.DepthOf(t) == sample.Quick
	for _, r := range requests(t) {
		for _, v := range r.variants {
			name := r.name + " " + v.name
			sampled := prng.HashString(name)%sampleEvery == 0 || knownFaults.MatchString(name)
			if !wanted.MatchString(name) || (seriesBytes == shortSeriesBytes && (!sampled || (quick && tried > 0))) {
				continue
			}
			m := try(t, r, v, seriesBytes)
			tried, longest = tried+1, max(longest, m.longest)
			for _, failure := range m.failures {
				t.Errorf("%s: %s", name, failure)
			}
			if m.longest > stepAim {
				t.Logf("%s: a step of %v", name, m.longest.Round(time.Millisecond))
			}
		}
	}
	t.Logf("%d variants; the longest step took %v", tried, longest)
	if tried == 0 {
		t.Errorf("no variant matches %q", *only)
	}
}

// try sends a variant once in each size until one is accepted, and then a series of that size. If
// the series has left anything behind, every other request is made once. Then the connection ends.
func try(t *testing.T, r request, v variant, seriesBytes int64) meter {
	defer func() {
		if cause := recover(); cause != nil { // the other variants still run
			t.Errorf("%s %s: panic: %v\n%s", r.name, v.name, cause, debug.Stack())
		}
	}()
	c := newCluster(t, false)
	f, k, m := c.addFixtures(), c.connect(r.addr), &c.meter
	usual := k.ask(r.ordinary(f, 1))
	stored, empty := c.storedBytes(), liveHeap()
	*m = meter{}
	size, before := v.sizes[0], *m
	for _, size = range v.sizes {
		before = *m
		if got := k.ask(v.make(f, 0, size)); got.code == usual.code || got.code == wire.CodeSuccess || got == unanswered {
			break
		}
	}
	each, inflated := max(m.bytes-before.bytes, 1), int64(0)
	if v.inflates {
		each = size
	}
	for i := int64(2); i < seriesLength && i*each < seriesBytes; i++ {
		k.post(v.make(f, int(i), size))
	}
	c.pass(time.Second)
	if v.inflates {
		inflated = size * m.requests
	}
	m.checkAllocated(inflated, c.waitingJobs())
	requests, used := m.requests, m.bytes-before.bytes+inflated
	open := liveHeap()
	c.checkBacklog()
	if open-empty > mib {
		c.readEverything(f)
	}
	k.close()
	c.pass(forgetTime)
	if jobs := c.waitingJobs(); jobs > 0 {
		m.fail("%d jobs still wait after their connection has ended", jobs)
	}
	closed, stored := liveHeap(), c.storedBytes()-stored
	c.stop()
	withoutDaemons := liveHeap()
	runtime.KeepAlive(c)
	if v.unread && !strings.HasPrefix(r.name, "proxy-") { // a proxy must keep a request whole, to repeat it
		used = min(used, stored)
	}
	m.checkRetained("while the connection is open", open-withoutDaemons, requests, used)
	if open-empty <= mib {
		m.checkRetained("after the connection has ended", closed-withoutDaemons, requests/4, stored)
	}
	return *m
}

// forgetTime outlasts long polls, and what a proxy remembers of a client without a connection.
const forgetTime = 45 * time.Second

// waitingJobs counts the requests that wait for the broker's budget.
func (c *cluster) waitingJobs() int64 {
	return int64(gauge(c.daemon("broker").machine, "broker_jobs_waiting"))
}

// checkBacklog judges the jobs of a series that the broker has had no time for. Another client's
// job must not wait behind them, and they must not be stuck.
func (c *cluster) checkBacklog() {
	backlog := c.waitingJobs()
	if backlog == 0 {
		return
	}
	other := c.connect(brokerAddr)
	defer other.close()
	if got := other.ask(popFirst("bystander")); got.code != wire.CodeSuccess {
		c.meter.fail("while %d jobs wait, another client's pop gets %d %s", backlog, got.code, got.text)
	}
	for waited := time.Duration(0); c.waitingJobs() >= backlog; waited += fullStepTime {
		if waited >= time.Second {
			c.meter.fail("none of %d waiting jobs has ended in %v", backlog, waited)
			return
		}
		c.pass(fullStepTime)
	}
}

// readEverything makes each request once against what a series has left in the tables.
func (c *cluster) readEverything(f *fixtures) {
	for _, r := range everyRequest {
		if !strings.HasPrefix(r.name, "proxy-") {
			k := c.connect(r.addr)
			k.post(r.ordinary(f, 0))
			c.pass(time.Millisecond)
			k.close()
		}
	}
}

// storedBytes is the size of the broker's log.
func (c *cluster) storedBytes() int64 {
	return int64(gauge(c.daemon("broker").machine, "broker_commitlog_max_offset"))
}

// stop drops the machines, and keeps their disks.
func (c *cluster) stop() {
	for _, d := range c.daemons {
		d.machine, d.inbox, d.ends = nil, nil, nil
	}
}
