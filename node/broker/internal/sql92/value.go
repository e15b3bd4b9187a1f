package sql92

import (
	"bytes"
	"cmp"
	"strconv"
	"strings"

	"lockstep/storage"
)

// kind is a value's type. Of two compared values, the one of the lower kind is converted.
type kind uint8

const (
	kindNull kind = iota
	kindString
	kindBool
	kindInt32
	kindInt64
	kindFloat
)

type value struct {
	kind    kind
	text    []byte
	integer int64 // 1 for TRUE
	float   float64
}

// operand is a property or a constant.
type operand struct {
	property string
	constant value
	at       int // byte offset in the source
}

func (x *operand) value(properties []byte) value {
	if text, ok := storage.Property(properties, x.property); ok {
		return value{kind: kindString, text: text}
	}
	return x.constant
}

func parseAs(k kind, text string) (value, bool) {
	v := value{kind: k}
	var err error
	switch k {
	case kindInt32:
		v.integer, err = strconv.ParseInt(text, 10, 32)
	case kindInt64:
		v.integer, err = strconv.ParseInt(text, 10, 64)
	case kindFloat:
		text = strings.TrimSpace(text)
		if span(text, digits+".eE+-") < len(text) {
			return v, false // Go would also read "inf" and "nan"
		}
		v.float, err = strconv.ParseFloat(text, 64)
	case kindBool:
		if strings.EqualFold(text, "true") {
			v.integer = 1
		}
	}
	return v, err == nil
}

func (v value) convert(k kind) (value, bool) {
	switch v.kind {
	case k:
		return v, true
	case kindString:
		return parseAs(k, string(v.text))
	}
	return value{kind: k, integer: v.integer, float: float64(v.integer)}, v.kind != kindBool
}

// compare orders two values as kind k. It fails if one does not convert.
func compare(a, b value, k kind) (order int, ok bool) {
	a, aOK := a.convert(k)
	b, bOK := b.convert(k)
	switch k {
	case kindString:
		order = bytes.Compare(a.text, b.text)
	case kindFloat:
		order = cmp.Compare(a.float, b.float)
	default:
		order = cmp.Compare(a.integer, b.integer)
	}
	return order, aOK && bOK
}
