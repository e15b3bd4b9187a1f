package client

import (
	"strings"

	"lockstep/internal/ha"
	"lockstep/storage"
)

// Message is one message to send.
type Message struct {
	Topic string
	Body  []byte // immutable until the outcome is taken
	// Key identifies the message for reconciliation: it becomes UNIQ_KEY and KEYS.
	// "" lets the client make a unique one.
	Key string
	Tag string
	// Properties are further properties in the order given.
	Properties []Property
	// Broker and Queue fix the queue when Broker is not empty: tries then stay on
	// that broker group (order); otherwise the client chooses.
	Broker string
	Queue  int32
	// NoWait sets WAIT=false. A broker with allowSendWithoutWait then answers after the append (no promise).
	NoWait bool
	// OneWay sets the flag that forbids an answer. The send ends Unknown as soon as a stream has taken it.
	OneWay bool
}

// Property is one message property.
type Property struct{ Name, Value string }

// Received is one message as pulled.
type Received struct {
	Topic       string
	Broker      string
	Queue       int32
	QueueOffset int64
	Log         ha.LogOffset
	Key         string // UNIQ_KEY
	Tag         string
	Body        []byte // decompressed, unless Compression says otherwise
	Properties  string // as stored; see Property
	// BornMillis and StoreMillis are the wall clocks of sender and broker.
	BornMillis, StoreMillis int64
	ReconsumeTimes          int32
	// Compression is what Body still has. The client undoes only zlib, if that decodes.
	Compression Compression
}

// Compression is RocketMQ's number of a body's encoding.
type Compression uint8

// The encodings.
const (
	Uncompressed Compression = iota
	LZ4
	Zstd
	Zlib
)

// Property returns the value of name; the last wins when it occurs twice.
func (r *Received) Property(name string) (value string, ok bool) {
	for n, v, rest := nextProperty(r.Properties); n != ""; n, v, rest = nextProperty(rest) {
		if n == name {
			value, ok = v, true
		}
	}
	return value, ok
}

// nextProperty splits the first property off a text, with no name when there is none.
func nextProperty(text string) (name, value, rest string) {
	for text != "" && value == "" { // one without a value counts for nothing
		end := strings.IndexByte(text, storage.PropertySeparator)
		if end < 0 {
			end = len(text)
		}
		if mid := strings.IndexByte(text[:end], storage.NameValueSeparator); mid > 0 {
			name, value = text[:mid], text[mid+1:end]
		}
		text = text[min(end+1, len(text)):]
	}
	if value == "" {
		name = ""
	}
	return name, value, text
}
