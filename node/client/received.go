package client

import (
	"bytes"
	"cmp"
	"compress/zlib"
	"encoding/binary"
	"fmt"
	"io"
	"strings"

	"lockstep/node/wire"
	"lockstep/storage"
)

// Compression of bodies in SYSFLAG bits 8–10 (wire contracts 4.2). 0 is what
// clients write that know no other than zlib.
const compressionMask = 0x700

// maxInflated bounds one body after decompression.
const maxInflated = wire.MaxFrameBytes

// decodeMessages splits the body of a pull answer. Every message is checked
// against its own checksum before any of them is believed.
func decodeMessages(body []byte, broker, topic string) ([]Received, error) {
	out := make([]Received, 0, countMessages(body))
	for at := 0; at < len(body); {
		if len(body)-at < storage.MinRecord {
			return nil, fmt.Errorf("pulled messages: %d bytes left at %d, less than a message", len(body)-at, at)
		}
		size := int64(binary.BigEndian.Uint32(body[at:]))
		if size < storage.MinRecord || size > int64(len(body)-at) {
			return nil, fmt.Errorf("pulled messages: size %d at %d of %d bytes", size, at, len(body))
		}
		rec, why := storage.DecodeRecord(body[at : at+int(size)])
		if why != "" {
			return nil, fmt.Errorf("pulled messages: at %d: %s", at, why)
		}
		m, err := received(&rec, broker, topic)
		if err != nil {
			return nil, err
		}
		out = append(out, m)
		at += int(size)
	}
	return out, nil
}

// countMessages counts by their sizes alone; what is wrong with one is found later.
func countMessages(body []byte) int {
	n := 0
	for len(body) >= storage.MinRecord && n < maxPullBatch {
		size := int64(binary.BigEndian.Uint32(body))
		if size < storage.MinRecord || size > int64(len(body)) {
			break
		}
		body = body[size:]
		n++
	}
	return n
}

// received is a message as the caller gets it; topic is the one that was asked for.
func received(rec *storage.Record, broker, topic string) (Received, error) {
	if string(rec.Topic) != topic {
		topic = string(rec.Topic)
	}
	m := Received{Topic: topic, Broker: broker, Queue: rec.QueueID, QueueOffset: rec.QueueOffset, Log: rec.Physical,
		Body: rec.Body, BornMillis: rec.BornMillis, StoreMillis: rec.StoreMillis, ReconsumeTimes: rec.ReconsumeTimes}
	if storage.CRC(rec.Body) != rec.BodyCRC {
		return m, fmt.Errorf("pulled message at log offset %d: the body does not match its checksum", rec.Physical)
	}
	m.Properties = string(rec.Properties)
	for name, value, rest := nextProperty(m.Properties); name != ""; name, value, rest = nextProperty(rest) {
		switch name {
		case propUniqKey:
			m.Key = value
		case storage.PropTags:
			m.Tag = value
		}
	}
	if rec.SysFlag&storage.FlagCompressed == 0 {
		return m, nil
	}
	// A body that does not decode is its producer's fault, and must not hold up the queue.
	if m.Compression = cmp.Or(Compression(rec.SysFlag&compressionMask>>8), Zlib); m.Compression == Zlib {
		if body, err := inflate(rec.Body); err == nil {
			m.Body, m.Compression = body, Uncompressed
		}
	}
	return m, nil
}

func inflate(b []byte) ([]byte, error) {
	r, err := zlib.NewReader(bytes.NewReader(b))
	if err != nil {
		return nil, fmt.Errorf("compressed body: %w", err)
	}
	out, err := io.ReadAll(io.LimitReader(r, maxInflated+1))
	if err != nil {
		return nil, fmt.Errorf("compressed body: %w", err)
	}
	if len(out) > maxInflated {
		return nil, fmt.Errorf("compressed body: more than %d bytes", maxInflated)
	}
	return out, nil
}

// tagsOf splits a subscription expression; nil means everything.
func tagsOf(expression string) []string {
	if strings.TrimSpace(expression) == "" || strings.TrimSpace(expression) == "*" {
		return nil
	}
	var out []string
	for _, t := range strings.Split(expression, "||") {
		if t = strings.TrimSpace(t); t != "" {
			out = append(out, t)
		}
	}
	return out
}

// matching keeps the messages whose tag is wanted: brokers compare hashes only.
func matching(messages []Received, expression string) []Received {
	tags := tagsOf(expression)
	if tags == nil {
		return messages
	}
	kept := messages[:0]
	for _, m := range messages {
		for _, t := range tags {
			if m.Tag == t {
				kept = append(kept, m)
				break
			}
		}
	}
	return kept
}
