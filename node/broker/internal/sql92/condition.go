package sql92

import (
	"bytes"
	"slices"
)

// truth is SQL's three-valued logic, and a failed conversion.
type truth uint8

const (
	isFalse truth = iota
	isTrue
	isUnknown
	isInvalid // ends the evaluation, as an exception does in RocketMQ
)

func truthOf(b bool) truth {
	if b {
		return isTrue
	}
	return isFalse
}

// condition is a compiled part of an expression.
type condition func(properties []byte) truth

// junction is OR if decisive is true, and AND if it is false. It evaluates from left to right.
func junction(decisive truth, items ...condition) condition {
	if len(items) == 1 {
		return items[0]
	}
	return func(properties []byte) truth {
		result := truthOf(decisive == isFalse)
		for _, item := range items {
			switch t := item(properties); t {
			case decisive, isInvalid:
				return t
			case isUnknown:
				result = t
			}
		}
		return result
	}
}

func not(c condition) condition {
	return func(properties []byte) truth {
		t := c(properties)
		if t == isUnknown || t == isInvalid {
			return t
		}
		return truthOf(t == isFalse)
	}
}

func notIf(negated bool, c condition) condition {
	if negated {
		return not(c)
	}
	return c
}

// equal follows RocketMQ, where only a missing left side makes the result unknown.
func equal(left, right operand) condition {
	return func(properties []byte) truth {
		a, b := left.value(properties), right.value(properties)
		if b.kind == kindNull {
			return truthOf(a.kind == kindNull)
		}
		return ordered(a, b, max(a.kind, b.kind), 0)
	}
}

func less(left, right operand) condition {
	return func(properties []byte) truth {
		a, b := left.value(properties), right.value(properties)
		k := max(a.kind, b.kind)
		if k == kindString {
			k = kindFloat
		}
		return ordered(a, b, k, -1)
	}
}

// ordered tests whether compare gives the wanted order.
func ordered(a, b value, k kind, want int) truth {
	if a.kind == kindNull || b.kind == kindNull {
		return isUnknown
	}
	order, ok := compare(a, b, k)
	if !ok {
		return isInvalid
	}
	return truthOf(order == want)
}

func isNull(x operand) condition {
	return func(properties []byte) truth { return truthOf(x.value(properties).kind == kindNull) }
}

func in(x operand, sorted [][]byte) condition {
	return func(properties []byte) truth {
		v := x.value(properties)
		if v.kind == kindNull {
			return isUnknown
		}
		_, found := slices.BinarySearchFunc(sorted, v.text, bytes.Compare)
		return truthOf(found)
	}
}

// search follows RocketMQ: a missing property or an empty pattern is false, negated or not.
func search(x operand, pattern []byte, has func(text, pattern []byte) bool, negated bool) condition {
	return func(properties []byte) truth {
		v := x.value(properties)
		return truthOf(v.kind == kindString && len(pattern) > 0 && has(v.text, pattern) != negated)
	}
}
