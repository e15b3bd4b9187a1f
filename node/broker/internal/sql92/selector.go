// Package sql92 compiles and evaluates RocketMQ's SQL92 message selectors. See docs/reference/clients.md#sql92-syntax.
package sql92

import (
	"bytes"
	"fmt"
	"strings"

	"lockstep/storage"
)

// Limits of an expression.
const (
	MaxBytes      = 64 << 10
	MaxDepth      = 32 // of parentheses and NOT
	MaxPredicates = 512
)

// SyntaxError says where and why an expression does not compile.
type SyntaxError struct {
	Position int // in characters, from 1
	Reason   string
}

// Error gives the position and the reason.
func (e *SyntaxError) Error() string {
	return fmt.Sprintf("SQL92 expression, position %d: %s", e.Position, e.Reason)
}

// Selector is a compiled expression. It is immutable.
type Selector struct {
	root       condition
	predicates int
	fixedCost  int      // of the expression's own texts, in each evaluation
	floats     []string // the properties that an evaluation may read as floating-point numbers, once for each time
	bytes      int
}

// Compile parses an expression. Its error is a *SyntaxError.
func Compile(expression string) (*Selector, error) {
	p := parser{source: expression}
	if len(expression) > MaxBytes {
		p.fail(MaxBytes, fmt.Sprintf("longer than %d bytes", MaxBytes))
		return nil, p.err
	}
	p.rest = strings.Clone(expression) // property names must not keep a frame's buffer alive
	p.advance()
	root := p.disjunction()
	if p.token.kind != tokenEnd {
		p.expected("AND, OR or the end")
	}
	if p.err != nil {
		return nil, p.err
	}
	const tokenBytes = 48
	return &Selector{root: root, predicates: p.predicates, fixedCost: len(expression), floats: p.floats,
		bytes: 2*len(expression) + tokenBytes*p.tokens}, nil
}

// Matches reports whether the expression is true for a message's encoded properties.
func (s *Selector) Matches(properties []byte) bool { return s.root(properties) == isTrue }

// Cost estimates the work of Matches, in bytes read.
func (s *Selector) Cost(properties []byte) int {
	cost := s.fixedCost + s.predicates*(len(properties)+64)
	for _, name := range s.floats {
		text, _ := storage.Property(properties, name)
		cost += floatCost(text)
	}
	return cost
}

// Bytes is about the memory that the selector takes. A nil one takes none.
func (s *Selector) Bytes() int {
	if s == nil {
		return 0
	}
	return s.bytes
}

// floatCost is the work of reading a text as a floating-point number. With an exponent or many
// digits, that may take exact arithmetic on hundreds of digits.
func floatCost(text []byte) int {
	const plainDigits, exact, perByte = 20, 32 << 10, 8
	if len(text) <= plainDigits && !bytes.ContainsAny(text, "eE") {
		return 0
	}
	return exact + perByte*len(text)
}
