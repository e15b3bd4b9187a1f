package messaging

import (
	pb "github.com/apache/rocketmq-clients/golang/v5/protocol/v2"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/reflect/protoreflect"
)

const (
	// maxFields bounds the fields of a request at all depths. A send of maxEntries messages with
	// 128 properties each has 160,000.
	maxFields = 1 << 18
	// fieldBytes is about what one field takes once it is decoded, beside its content.
	fieldBytes = 96
)

// weight is what a protobuf message will take, as far as its bytes tell before they are decoded.
type weight struct {
	size       int  // on the wire
	entries    int  // fields at the top
	fields     int  // at all depths; the count stops above maxFields
	compressed bool // a message says that its body is
}

var bodyEncoding = (&pb.SystemProperties{}).ProtoReflect().Descriptor().Fields().ByName("body_encoding")

// shape is what weighing needs of a message's type. Asking the descriptor for each field would cost
// about as much as decoding.
type shape struct {
	nested   []*shape         // by field number; nil for a field that is no message
	encoding protowire.Number // of the field bodyEncoding, or 0
}

// shapeOf relies on the types of the protocol not nesting without end.
func shapeOf(message protoreflect.MessageDescriptor) *shape {
	s := &shape{}
	for i := range message.Fields().Len() {
		field := message.Fields().Get(i)
		number := int(field.Number())
		switch {
		case field == bodyEncoding:
			s.encoding = field.Number()
		case field.Message() != nil && !field.IsMap():
			for len(s.nested) <= number {
				s.nested = append(s.nested, nil)
			}
			s.nested[number] = shapeOf(field.Message())
		}
	}
	return s
}

func (s *shape) nests(number protowire.Number) bool {
	return int(number) < len(s.nested) && s.nested[number] != nil
}

func weigh(b []byte, of *shape) weight {
	w := weight{size: len(b)}
	w.entries = w.count(b, of)
	return w
}

// count returns the number of fields in b itself. It stops at bytes that do not decode, as decoding will.
func (w *weight) count(b []byte, of *shape) (own int) {
	for ; len(b) > 0 && w.fields <= maxFields; own++ {
		number, kind, tag := protowire.ConsumeTag(b)
		if tag < 0 {
			break
		}
		length := protowire.ConsumeFieldValue(number, kind, b[tag:])
		if length < 0 {
			break
		}
		value := b[tag : tag+length]
		b = b[tag+length:]
		w.fields++
		switch {
		case number == of.encoding && kind == protowire.VarintType:
			encoding, _ := protowire.ConsumeVarint(value)
			w.compressed = w.compressed || pb.Encoding(encoding) == pb.Encoding_GZIP
		case of.nests(number) && kind == protowire.BytesType:
			inner, _ := protowire.ConsumeBytes(value)
			w.count(inner, of.nested[number])
		}
	}
	return own
}

// tooManyEntries allows for the two fields that an acknowledgement has beside its entries.
func (w weight) tooManyEntries() bool { return w.entries > maxEntries+2 }

// decoded is the memory of the decoded message.
func (w weight) decoded() int64 { return int64(w.size + w.fields*fieldBytes) }
