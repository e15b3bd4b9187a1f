// Package traffic counts the messages of each topic and consumer group over the last minute,
// hour and day. The counts are one broker's own, and start again with its process.
package traffic

import (
	"time"

	"lockstep/node"
)

// Window is a period that ends now.
type Window uint8

// The windows.
const (
	Minute Window = iota
	Hour
	Day
)

// A window has this many buckets. The newest one is still filling.
const buckets = 12

var bucketLength = [...]time.Duration{time.Minute / buckets, time.Hour / buckets, 24 * time.Hour / buckets}

// Count is a number of messages, their bytes, and the requests that carried them.
type Count struct{ Messages, Bytes, Requests int64 }

func (c *Count) add(more Count) {
	c.Messages += more.Messages
	c.Bytes += more.Bytes
	c.Requests += more.Requests
}

// Counter counts in sliding windows. A nil Counter reads as zero.
type Counter struct {
	Messages int64     // since the start
	recent   Count     // not yet in the rings
	at       node.Time // start of recent's bucket
	rings    [len(bucketLength)][buckets]Count
}

// Add counts one request.
func (c *Counter) Add(now node.Time, messages, bytes int) {
	if now.Sub(c.at) >= bucketLength[Minute] {
		c.advance(now)
	}
	c.Messages += int64(messages)
	c.recent.add(Count{int64(messages), int64(bytes), 1})
}

func (c *Counter) advance(now node.Time) {
	for w, length := range bucketLength {
		from, to := c.at/node.Time(length), now/node.Time(length)
		c.rings[w][from%buckets].add(c.recent)
		for i := from + 1; i <= min(to, from+buckets); i++ {
			c.rings[w][i%buckets] = Count{}
		}
	}
	c.recent, c.at = Count{}, now-now%node.Time(bucketLength[Minute])
}

// Sum returns the count of a window, and the time that its buckets cover.
func (c *Counter) Sum(now node.Time, w Window) (sum Count, covered time.Duration) {
	if c != nil {
		c.advance(now)
		for _, bucket := range c.rings[w] {
			sum.add(bucket)
		}
	}
	return sum, (buckets-1)*bucketLength[w] + time.Duration(now)%bucketLength[w]
}
