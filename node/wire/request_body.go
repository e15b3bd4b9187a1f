package wire

import (
	"reflect"
	"strings"
)

// The JSON of a request may not grow much by being decoded. Answers and stored tables have only the
// limits of any JSON text.
const (
	// A request may have one value for every requestBytesPerValue bytes, and spareValues more.
	requestBytesPerValue = 4
	spareValues          = 1024
	// The lists, tables and texts decoded from it may take requestGrowth times its size and spareBytes
	// more, but never mostGrowth more than its size.
	requestGrowth = 16
	spareBytes    = 64 << 10
	mostGrowth    = 32 << 20
)

// decodeLimits bound the decoding of one JSON text.
type decodeLimits struct{ values, bytes int }

func requestLimits(size int) decodeLimits {
	return decodeLimits{
		values: min(spareValues+size/requestBytesPerValue, MaxJSONValues),
		bytes:  min(spareBytes+requestGrowth*size, size+mostGrowth),
	}
}

// BodyPrice is about the most memory that UnmarshalRequest holds for a body of so many bytes: a copy
// of the text, its tree and the result.
func BodyPrice(size int) int64 {
	l := requestLimits(size)
	values := min(l.values, size/2+1)
	return int64(size + values*int(reflect.TypeFor[node]().Size()) + l.bytes - spareBytes)
}

// UnmarshalRequest is UnmarshalBody for what a client has sent.
func UnmarshalRequest[T any](body []byte, v *T) error {
	return unmarshal(body, reflect.ValueOf(v).Elem(), requestLimits(len(body)))
}

// Body is the decoded JSON of a request. A machine's Prepare stores it, or a type that embeds it,
// in Frame.Prepared, so that neither the access check nor the handler decodes on the loop.
type Body[T any] struct {
	value T
	err   error
}

// Decode fills b from a request. Members that are missing have RocketMQ's defaults.
func (b *Body[T]) Decode(f *Frame) {
	if row, ok := any(&b.value).(defaulted); ok {
		row.setDefaults()
	}
	b.err = UnmarshalRequest(f.Body, &b.value)
}

func (b *Body[T]) decoded() (*T, error) { return &b.value, b.err }

// RequestBody returns the body of a request, and decodes it unless that was prepared.
func RequestBody[T any](f *Frame) (*T, error) {
	if b, ok := f.Prepared.(interface{ decoded() (*T, error) }); ok {
		return b.decoded()
	}
	var b Body[T]
	b.Decode(f)
	return b.decoded()
}

// maxSharedHeader is the most bytes of a header whose texts share one allocation. Whoever keeps one
// of those texts keeps them all.
const maxSharedHeader = 1 << 10

// ownTexts copies the texts of a header out of the buffer that it was read into. Keeping one name
// would otherwise keep up to MaxFrameBytes alive.
func (h *Head) ownTexts() {
	size := len(h.Language) + len(h.Remark)
	for _, f := range h.Ext {
		size += len(f.Key) + len(f.Value)
	}
	own := strings.Clone
	if size <= maxSharedHeader {
		var all strings.Builder
		all.Grow(size)
		own = func(text string) string {
			all.WriteString(text)
			return all.String()[all.Len()-len(text):]
		}
	}
	h.Language, h.Remark = own(h.Language), own(h.Remark)
	for i, f := range h.Ext {
		h.Ext[i] = Field{own(f.Key), own(f.Value)}
	}
}

// Detached returns a copy of a request that keeps no read buffer alive. It is for requests that wait.
func (f *Frame) Detached() *Frame {
	d := *f
	d.Body = bodyOf(append([]byte(nil), f.Body...))
	if f.Send == nil && f.Pull == nil {
		return &d // the decoder has copied its header
	}
	d.Head.ownTexts()
	if f.Send != nil {
		d.Send = cloneTexts(*f.Send)
	} else {
		d.Pull = cloneTexts(*f.Pull)
	}
	return &d
}

func cloneTexts[Header SendMessageRequest | PullRequest](h Header) *Header {
	v := reflect.ValueOf(&h).Elem()
	for i := range v.NumField() {
		if field := v.Field(i); field.Kind() == reflect.String {
			field.SetString(strings.Clone(field.String()))
		}
	}
	return &h
}

// HeaderBytes is the size of the texts in a request's header.
func (f *Frame) HeaderBytes() int {
	n := len(f.Head.Remark) + len(f.Head.Language)
	for _, field := range f.Head.Ext {
		n += len(field.Key) + len(field.Value)
	}
	if h := f.Send; h != nil {
		n += len(h.Properties) + len(h.Topic) + len(h.ProducerGroup) + len(h.DefaultTopic) + len(h.BrokerName)
	}
	if h := f.Pull; h != nil {
		n += len(h.Subscription) + len(h.Topic) + len(h.ConsumerGroup) + len(h.ExpressionType) + len(h.BrokerName) + len(h.ProxyForwardClientID)
	}
	return n
}
