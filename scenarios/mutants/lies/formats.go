package lies

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"maps"
	"reflect"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"lockstep/internal/ha"
	"lockstep/node/wire"
	"lockstep/storage"
)

// format is the type of a body, and how it is written.
type format struct {
	of     reflect.Type
	decode func(body []byte, v reflect.Value) error
	encode func(v reflect.Value) []byte
}

func formatOf[T any](decode func([]byte, *T) error, encode func(*T) []byte) *format {
	return &format{reflect.TypeFor[T](),
		func(body []byte, v reflect.Value) error { return decode(body, v.Addr().Interface().(*T)) },
		func(v reflect.Value) []byte { return encode(v.Addr().Interface().(*T)) }}
}

// fastjson is a body in RocketMQ's dialect of JSON.
func fastjson[T any]() *format {
	return formatOf(func(b []byte, v *T) error { return wire.UnmarshalBody(b, v) }, func(v *T) []byte { return wire.MarshalBody(v) })
}

// plainJSON is a body in standard JSON.
func plainJSON[T any]() *format {
	return formatOf(func(b []byte, v *T) error { return json.Unmarshal(b, v) }, func(v *T) []byte {
		b, _ := json.Marshal(v) // it was decoded from JSON
		return b
	})
}

// opaque is a body without fields.
var opaque = formatOf(func(b []byte, v *[]byte) error {
	*v = b
	return nil
}, func(v *[]byte) []byte { return *v })

// settings is a body of key=value lines.
var settings = formatOf(func(b []byte, table *map[string]string) error {
	*table = map[string]string{}
	for line := range strings.Lines(string(b)) {
		key, value, _ := strings.Cut(strings.TrimSuffix(line, "\n"), "=")
		(*table)[key] = value
	}
	return nil
}, func(table *map[string]string) (b []byte) {
	for _, key := range slices.Sorted(maps.Keys(*table)) {
		b = append(b, key+"="+(*table)[key]+"\n"...)
	}
	return b
})

// message has the fields of a stored record, without its sizes and checksums.
type message struct {
	Topic               string
	QueueID             int32
	QueueOffset         int64
	LogOffset           ha.LogOffset
	Flag, SysFlag       int32
	BornMillis          int64
	StoreMillis         int64
	BornHost, StoreHost string
	ReconsumeTimes      int32
	PreparedOffset      int64
	Body                []byte
	Properties          []property
	sealed              bool // it has a property CRC
}

type property struct{ Name, Value string }

// records is a body of stored records.
var records = formatOf(decodeRecords, encodeRecords)

func decodeRecords(b []byte, all *[]message) error {
	for len(b) > 0 {
		if len(b) < storage.MinRecord || int(binary.BigEndian.Uint32(b)) > len(b) {
			return errors.New("the body ends inside a record")
		}
		r, fault := storage.DecodeRecord(b[:binary.BigEndian.Uint32(b)])
		if fault != "" {
			return errors.New(fault)
		}
		m := message{Topic: string(r.Topic), QueueID: r.QueueID, QueueOffset: r.QueueOffset, LogOffset: r.Physical, Flag: r.Flag, SysFlag: r.SysFlag,
			BornMillis: r.BornMillis, StoreMillis: r.StoreMillis, BornHost: r.BornHost().String(), StoreHost: r.StoreHost().String(),
			ReconsumeTimes: r.ReconsumeTimes, PreparedOffset: r.PreparedOffset, Body: r.Body, sealed: r.HasPropCRC()}
		for entry := range strings.SplitSeq(string(r.Properties), string(rune(storage.PropertySeparator))) {
			if name, value, ok := strings.Cut(entry, string(rune(storage.NameValueSeparator))); ok && name != storage.PropCRC {
				m.Properties = append(m.Properties, property{name, value})
			}
		}
		*all, b = append(*all, m), b[r.Size():]
	}
	return nil
}

func encodeRecords(all *[]message) (b []byte) {
	for _, m := range *all {
		d := storage.Draft{Topic: m.Topic, QueueID: m.QueueID, Flag: m.Flag, SysFlag: m.SysFlag, BornMillis: m.BornMillis,
			ReconsumeTimes: m.ReconsumeTimes, PreparedOffset: m.PreparedOffset, Body: m.Body, PropCRC: m.sealed}
		d.BornHost, _ = storage.ParseHost(m.BornHost) // a ghost may have none
		d.StoreHost, _ = storage.ParseHost(m.StoreHost)
		for _, p := range m.Properties {
			d.Properties = storage.AppendProperty(d.Properties, p.Name, p.Value)
		}
		if p, err := storage.PrepareRecord(nil, &d); err == nil {
			b = append(b, make([]byte, p.Size())...)
			p.Place(b[len(b)-p.Size():], m.QueueOffset, m.LogOffset, m.StoreMillis)
		}
	}
	return b
}

// protobuf is the answer to a gRPC call: one message of the given type, or a list of them.
func protobuf(of reflect.Type, stream bool) *format {
	f := &format{of: of}
	if stream {
		f.of = reflect.SliceOf(of)
	}
	f.decode = func(body []byte, v reflect.Value) error {
		for len(body) > 0 {
			text, rest, err := wire.NextCallMessage(body)
			m := reflect.New(of.Elem())
			if err = errors.Join(err, proto.Unmarshal(text, m.Interface().(proto.Message))); err != nil {
				return err
			}
			if stream {
				m = reflect.Append(v, m)
			}
			v.Set(m)
			body = rest
		}
		return nil
	}
	f.encode = func(v reflect.Value) (body []byte) {
		for _, m := range messagesOf(v) {
			text, _ := proto.MarshalOptions{Deterministic: true}.MarshalAppend(make([]byte, wire.CallPrefix), m) // it was decoded
			wire.SealCallMessage(text)
			body = append(body, text...)
		}
		return body
	}
	return f
}

// messagesOf lists the messages of a decoded gRPC answer.
func messagesOf(v reflect.Value) (all []proto.Message) {
	if v.Kind() != reflect.Slice {
		return []proto.Message{v.Interface().(proto.Message)}
	}
	for _, m := range v.Seq2() {
		all = append(all, m.Interface().(proto.Message))
	}
	return all
}
