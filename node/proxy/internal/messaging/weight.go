package messaging

import (
	pb "github.com/apache/rocketmq-clients/golang/v5/protocol/v2"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/reflect/protoreflect"
)

const (
	// maxFields bounds the fields of a request at all depths. A send of maxEntries messages with
	// maxProperties each has 160,000.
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

func weigh(b []byte, of protoreflect.MessageDescriptor) weight {
	w := weight{size: len(b)}
	w.entries = w.count(b, of)
	return w
}

// count returns the number of fields in b itself. It stops at bytes that do not decode, as decoding
// will. The types of the protocol do not nest without end.
func (w *weight) count(b []byte, of protoreflect.MessageDescriptor) (own int) {
	for ; len(b) > 0 && w.fields <= maxFields; own++ {
		number, kind, tag := protowire.ConsumeTag(b)
		if tag < 0 {
			break
		}
		length := protowire.ConsumeFieldValue(number, kind, b[tag:])
		if length < 0 {
			break
		}
		value, field := b[tag:tag+length], of.Fields().ByNumber(number)
		b = b[tag+length:]
		w.fields++
		switch {
		case field == bodyEncoding && kind == protowire.VarintType:
			encoding, _ := protowire.ConsumeVarint(value)
			w.compressed = w.compressed || pb.Encoding(encoding) == pb.Encoding_GZIP
		case field != nil && field.Message() != nil && !field.IsMap() && kind == protowire.BytesType:
			inner, _ := protowire.ConsumeBytes(value)
			w.count(inner, field.Message())
		}
	}
	return own
}

// tooManyEntries allows for the two fields that an acknowledgement has beside its entries.
func (w weight) tooManyEntries() bool { return w.entries > maxEntries+2 }

// decoded is the memory of the decoded message.
func (w weight) decoded() int64 { return int64(w.size + w.fields*fieldBytes) }
