package traffic

import (
	"strings"

	"lockstep/node"
)

// Subject is what a series of Totals counts.
type Subject uint8

// The subjects, with the value that each sums.
const (
	In           Subject = iota // stored messages by topic and type; bytes
	Out                         // pulled messages by topic and group; bytes
	DeadLetters                 // by topic and group
	Commits                     // by topic; milliseconds since the half message
	Rollbacks                   // by topic
	TimersSet                   // by topic; seconds of delay
	TimersFired                 // by topic
	Requests                    // by request and response code; milliseconds
	TopicUpdates                // by response code; milliseconds
	GroupUpdates                // by response code; milliseconds
)

// Bounds are RocketMQ's histogram buckets for the subjects that have one.
var Bounds = [GroupUpdates + 1][]int64{
	In:           {1 << 10, 4 << 10, 512 << 10, 1 << 20, 2 << 20, 4 << 20},
	Commits:      {5, 60, 600, 3600, 43200, 86400},
	TimersSet:    {60, 600, 3600, 43200, 86400, 259200},
	Requests:     {1, 3, 5, 7, 10, 100, 1000, 2000, 3000},
	TopicUpdates: {10, 100, 1000, 3000, 5000},
	GroupUpdates: {10, 100, 1000, 3000, 5000},
}

// MessageType is RocketMQ's label for a kind of message.
type MessageType string

// The message types.
const (
	Normal      MessageType = "normal"
	FIFO        MessageType = "fifo"
	Delay       MessageType = "delay"
	Transaction MessageType = "transaction"
)

// Series names one row of Totals.
type Series struct {
	Subject           Subject
	Topic, Group      string
	Type              MessageType
	Request, Response int32
	Oneway, LongPoll  bool
}

// Total is what a series has counted since the start.
type Total struct {
	Count, Sum int64
	Buckets    [9]int64 // not cumulative
	series     Series
}

// Totals are the counters behind RocketMQ's Prometheus metrics. A nil Totals counts nothing.
type Totals struct {
	Series map[Series]*Total
	// Uncounted is how often Add has found no room for a series.
	Uncounted int64
	index     Index[*Total]
	open      map[node.SessionID]map[int32]openRequest
}

type openRequest struct {
	series Series
	began  node.Time
}

const (
	maxSeries       = 50_000 // RocketMQ's metricsOtelCardinalityLimit; further series go uncounted
	maxOpenRequests = 1 << 16
)

// NewTotals returns empty totals.
func NewTotals() *Totals {
	return &Totals{Series: map[Series]*Total{}, open: map[node.SessionID]map[int32]openRequest{}}
}

// Add counts n things whose values sum to value. A subject with Bounds takes one at a time.
func (t *Totals) Add(s Series, n int, value int64) {
	if t == nil || n == 0 {
		return
	}
	total := t.Series[s]
	if total == nil {
		if len(t.Series) >= maxSeries {
			t.Uncounted++
			return
		}
		s.Topic, s.Group = strings.Clone(s.Topic), strings.Clone(s.Group)
		total = &Total{series: s}
		t.Series[s] = total
		t.index.Add(total, s.Group, s.Topic)
	}
	total.Count, total.Sum = total.Count+int64(n), total.Sum+value
	for i, bound := range Bounds[s.Subject] {
		if value <= bound {
			total.Buckets[i]++
			break
		}
	}
}

// Forget drops the series of a deleted group or topic.
func (t *Totals) Forget(d Deletion) {
	if t != nil {
		t.index.Remove(d, func(total *Total) { delete(t.Series, total.series) })
	}
}

// Began notes a request. Its series is counted at once if it gets no answer.
func (t *Totals) Began(now node.Time, session node.SessionID, opaque int32, s Series) {
	if s.Oneway {
		t.Add(s, 1, 0)
		return
	}
	if n := len(t.open[session]); n == 0 || n >= maxOpenRequests {
		t.open[session] = map[int32]openRequest{}
	}
	t.open[session][opaque] = openRequest{s, now}
}

// Held notes that a pull waits for a message.
func (t *Totals) Held(session node.SessionID, opaque int32) {
	if t == nil {
		return
	}
	if r, ok := t.open[session][opaque]; ok {
		r.series.LongPoll = true
		t.open[session][opaque] = r
	}
}

// Answered counts the request that an answer ends.
func (t *Totals) Answered(now node.Time, session node.SessionID, opaque, code int32) {
	r, ok := t.open[session][opaque]
	if !ok {
		return
	}
	delete(t.open[session], opaque)
	millis := now.Sub(r.began).Milliseconds()
	if r.series.Subject != Requests {
		t.Add(Series{Subject: r.series.Subject, Response: min(code, 1)}, 1, millis)
	}
	r.series.Subject, r.series.Response = Requests, code
	t.Add(r.series, 1, millis)
}

// SessionDown forgets the requests of a closed connection.
func (t *Totals) SessionDown(session node.SessionID) {
	if t != nil {
		delete(t.open, session)
	}
}
