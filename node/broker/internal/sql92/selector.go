// Package sql92 compiles and evaluates RocketMQ's SQL92 message selectors. See docs/messages.md#sql92-filters.
package sql92

import (
	"fmt"
	"strings"
)

// Limits of an expression.
const (
	MaxBytes      = 16 << 10
	MaxDepth      = 32 // of parentheses and NOT
	MaxPredicates = 256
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
	return &Selector{root, p.predicates}, nil
}

// Matches reports whether the expression is true for a message's encoded properties.
func (s *Selector) Matches(properties []byte) bool { return s.root(properties) == isTrue }

// Cost estimates the bytes that Matches reads.
func (s *Selector) Cost(properties []byte) int { return s.predicates * (len(properties) + 64) }
