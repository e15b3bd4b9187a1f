package compression

import (
	"bytes"
	"container/list"
	"crypto/md5"
	"hash/crc32"
	"sync" // tidy:import the cache only repeats the results of a pure function, so no run can see it
)

// entryOverhead is charged for an entry beside its bodies, in bytes.
const entryOverhead = 256

// Inflated is the result of Inflate. Its readers share Body, and must not change it.
type Inflated struct {
	Body []byte
	MD5  [md5.Size]byte // of Body
	Work int            // bytes that were produced, also before an error
	Err  error
}

// Cache inflates a body once for all who ask for it at about the same time. It is safe for
// concurrent use, and drops its oldest entries first.
type Cache struct {
	limit int

	mu      sync.Mutex
	entries map[cacheKey]*cacheEntry
	order   list.List // of *cacheEntry that are finished, the oldest in front
	bytes   int
}

type cacheKey struct {
	kind        Kind
	size, limit int
	crc         uint32
}

type cacheEntry struct {
	key        cacheKey
	compressed []byte
	once       sync.Once
	result     Inflated
}

func (e *cacheEntry) size() int { return entryOverhead + len(e.compressed) + cap(e.result.Body) }

// NewCache returns a cache of at most limit bytes.
func NewCache(limit int) *Cache { return &Cache{limit: limit, entries: map[cacheKey]*cacheEntry{}} }

// Inflate returns a body of at most limit bytes.
func (c *Cache) Inflate(kind Kind, body []byte, limit int) Inflated {
	e := c.entry(cacheKey{kind, len(body), limit, crc32.ChecksumIEEE(body)}, body)
	if !bytes.Equal(e.compressed, body) { // another body with the same checksum
		return inflated(kind, body, limit)
	}
	e.once.Do(func() {
		e.result = inflated(kind, body, limit)
		c.finish(e)
	})
	return e.result
}

func inflated(kind Kind, body []byte, limit int) Inflated {
	out, err := Inflate(kind, body, limit)
	if err != nil {
		return Inflated{Work: len(out), Err: err}
	}
	return Inflated{Body: out, MD5: md5.Sum(out), Work: len(out)}
}

func (c *Cache) entry(key cacheKey, body []byte) *cacheEntry {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.entries[key] == nil {
		c.entries[key] = &cacheEntry{key: key, compressed: bytes.Clone(body)}
	}
	return c.entries[key]
}

func (c *Cache) finish(e *cacheEntry) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.order.PushBack(e)
	c.bytes += e.size()
	for c.bytes > c.limit {
		oldest := c.order.Remove(c.order.Front()).(*cacheEntry)
		c.bytes -= oldest.size()
		delete(c.entries, oldest.key)
	}
}
