package messaging

import (
	"encoding/binary"
	"errors"
	"time"

	"lockstep/node/wire"
	"lockstep/node/wire/compression"
	"lockstep/storage"
)

// What costs in proportion to a message's body is done outside the machine's loop: checking its
// CRC, inflating it and computing its digest.

// InflatedBodies keeps the latest bodies, so that one which many groups receive is inflated once.
type InflatedBodies = compression.Cache

// NewInflatedBodies returns a cache that holds a few bodies of the largest size.
func NewInflatedBodies() *InflatedBodies { return compression.NewCache(32 << 20) }

// stored is a record with its body as gRPC clients get it.
type stored struct {
	storage.Record
	body       []byte
	digest     string
	compressed bool // it does not inflate within the limit
	surplus    bool // the answer is full without it, so the other fields do not count
}

// records is the body of a pop's answer, or of a transaction's check.
type records struct {
	all []stored
	err error
}

// recordTime is about what it takes to turn a small record into a gRPC message.
const recordTime = 4 * time.Microsecond

// SettleTime implements node.Deferred.
func (r *records) SettleTime() time.Duration { return time.Duration(len(r.all)) * recordTime }

var errRecords = errors.New("its records are damaged")

// carriesRecords reports a broker's frame whose body may be records. Other answers have JSON.
func carriesRecords(f *wire.Frame) bool {
	if !f.Head.Response() {
		return f.Head.Code == wire.ReqCheckTransaction
	}
	return f.Head.Code == wire.CodeSuccess && len(f.Body) >= storage.MinRecord && f.Body[0] != '{'
}

// eachRecord visits the records of a body, and reports whether all of them decode.
func eachRecord(body []byte, visit func(storage.Record)) bool {
	for len(body) > 0 {
		size := len(body)
		if size >= storage.MinRecord {
			size = min(size, int(binary.BigEndian.Uint32(body)))
		}
		record, wrong := storage.DecodeRecord(body[:size])
		if wrong != "" {
			return false
		}
		visit(record)
		body = body[size:]
	}
	return true
}

// PriceOfRecords is the most that PrepareRecords and the answer made of its result will take beside the frame.
func PriceOfRecords(f *wire.Frame) int64 {
	if !carriesRecords(f) {
		return 0
	}
	inflated := 0
	eachRecord(f.Body, func(r storage.Record) {
		if r.SysFlag&storage.FlagCompressed != 0 {
			inflated += compression.MostInflated(compression.KindOf(r.SysFlag), len(r.Body), maxInflated)
		}
	})
	return int64(min(inflated, maxAnswerBytes+maxInflated))
}

// PrepareRecords prepares a broker's frame for a gRPC client. It needs no state of the machine.
func PrepareRecords(f *wire.Frame, cache *InflatedBodies) {
	if carriesRecords(f) {
		f.Prepared = readRecords(f.Body, cache)
	}
}

// recordsOf returns what was prepared, or does that now.
func (s *Service) recordsOf(f *wire.Frame) ([]stored, error) {
	r, ok := f.Prepared.(*records)
	if !ok {
		r = readRecords(f.Body, s.config.Inflated)
	}
	return r.all, r.err
}

func readRecords(body []byte, cache *InflatedBodies) *records {
	out, size, intact := &records{}, 0, true
	whole := eachRecord(body, func(r storage.Record) {
		intact = intact && storage.CRC(r.Body) == r.BodyCRC
		m := stored{Record: r, surplus: size > maxAnswerBytes}
		if intact && !m.surplus {
			size += m.read(cache) + storage.MinRecord + 2*len(r.Properties)
			m.surplus = size > fullAnswerBytes && len(out.all) > 0
		}
		out.all = append(out.all, m)
	})
	if !whole || !intact {
		return &records{err: errRecords}
	}
	return out
}

// read sets the body and its digest, and returns how many bytes that has dealt with.
func (m *stored) read(cache *InflatedBodies) (work int) {
	m.body = m.Body
	if m.SysFlag&storage.FlagCompressed != 0 {
		inflated := cache.Inflate(compression.KindOf(m.SysFlag), m.Body, maxInflated)
		if inflated.Err == nil {
			m.body, m.digest = inflated.Body, hexDigest(inflated.MD5)
			return len(m.body)
		}
		m.compressed, work = true, inflated.Work
	}
	m.digest = digestOf(m.body)
	return work + len(m.body)
}
