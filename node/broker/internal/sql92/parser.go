package sql92

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"
)

// parser is a recursive descent parser. After its first error it sees only the end of the input.
type parser struct {
	source, rest string
	token        token
	err          *SyntaxError
	depth        int
	predicates   int
	tokens       int
	floats       []string // see Selector
}

func (p *parser) fail(at int, reason string) {
	if p.err == nil {
		p.err = &SyntaxError{Position: utf8.RuneCountInString(p.source[:at]) + 1, Reason: reason}
	}
	p.token, p.rest = token{}, ""
}

func (p *parser) expected(what string) {
	found := quote(p.token.text)
	if p.token.kind == tokenEnd {
		found = "the end"
	}
	p.fail(p.token.at, "expected "+what+", found "+found)
}

func quote(s string) string { return fmt.Sprintf("%.40q", s) }

func (p *parser) accept(symbol string) bool {
	if p.token.kind != tokenSymbol || p.token.text != symbol {
		return false
	}
	p.advance()
	return true
}

func (p *parser) require(symbol string) {
	if !p.accept(symbol) {
		p.expected(symbol)
	}
}

func (p *parser) disjunction() condition { return p.list("OR", isTrue, p.conjunction) }
func (p *parser) conjunction() condition { return p.list("AND", isFalse, p.term) }

func (p *parser) list(separator string, decisive truth, item func() condition) condition {
	items := []condition{item()}
	for p.accept(separator) {
		items = append(items, item())
	}
	return junction(decisive, items...)
}

func (p *parser) term() condition {
	at := p.token.at
	switch {
	case p.accept("NOT"):
		return not(p.nested(at, p.term))
	case p.accept("("):
		c := p.nested(at, p.disjunction)
		p.require(")")
		return c
	}
	p.predicates++
	if p.predicates > MaxPredicates {
		p.fail(at, fmt.Sprintf("more than %d comparisons: combine equalities with IN", MaxPredicates))
	}
	return p.predicate(p.operand())
}

func (p *parser) nested(at int, inner func() condition) condition {
	p.depth++
	if p.depth > MaxDepth {
		p.fail(at, fmt.Sprintf("parentheses and NOT nest more than %d deep", MaxDepth))
	}
	c := inner()
	p.depth--
	return c
}

func (p *parser) predicate(left operand) condition {
	switch {
	case p.accept("="):
		return p.equal(left, p.operand())
	case p.accept("<>"):
		return not(p.equal(left, p.operand()))
	case p.accept("<"):
		return p.less(p.numeric(left), p.numeric(p.operand()))
	case p.accept(">="):
		return not(p.less(p.numeric(left), p.numeric(p.operand())))
	case p.accept(">"):
		return p.less(p.numeric(p.operand()), p.numeric(left))
	case p.accept("<="):
		return not(p.less(p.numeric(p.operand()), p.numeric(left)))
	case p.accept("IS"):
		negated := p.accept("NOT")
		p.require("NULL")
		return notIf(negated, isNull(left))
	case left.constant.kind == kindBool:
		return func([]byte) truth { return truthOf(left.constant.integer == 1) }
	}
	return p.negatable(left)
}

func (p *parser) equal(left, right operand) condition {
	if max(left.constant.kind, right.constant.kind) == kindFloat {
		p.readsAsFloat(left, right)
	}
	return folded(equal(left, right), left, right)
}

func (p *parser) less(left, right operand) condition {
	if k := max(left.constant.kind, right.constant.kind); k != kindInt32 && k != kindInt64 {
		p.readsAsFloat(left, right)
	}
	return folded(less(left, right), left, right)
}

// folded evaluates a comparison of two constants once. One of them may be a long text that is read as a number.
func folded(c condition, left, right operand) condition {
	if left.property != "" || right.property != "" {
		return c
	}
	result := c(nil)
	return func([]byte) truth { return result }
}

// readsAsFloat notes what a comparison adds to the selector's cost.
func (p *parser) readsAsFloat(operands ...operand) {
	for _, x := range operands {
		if x.property != "" {
			p.floats = append(p.floats, x.property)
		}
	}
}

// negatable parses the predicates whose operator may follow a NOT.
func (p *parser) negatable(left operand) condition {
	switch negated := p.accept("NOT"); {
	case p.accept("BETWEEN"):
		return notIf(negated, p.between(p.numeric(left)))
	case p.accept("IN"):
		if left.property == "" {
			p.fail(left.at, "IN needs a property name on its left")
		}
		return notIf(negated, in(left, p.stringSet()))
	case p.accept("CONTAINS"):
		return search(left, p.stringLiteral(), bytes.Contains, negated)
	case p.accept("STARTSWITH"):
		return search(left, p.stringLiteral(), bytes.HasPrefix, negated)
	case p.accept("ENDSWITH"):
		return search(left, p.stringLiteral(), bytes.HasSuffix, negated)
	}
	p.expected("=, <>, <, <=, >, >=, IS, BETWEEN, IN, CONTAINS, STARTSWITH or ENDSWITH")
	return nil
}

func (p *parser) between(x operand) condition {
	low := p.numeric(p.operand())
	p.require("AND")
	high := p.numeric(p.operand())
	if less(high, low)(nil) == isTrue {
		p.fail(low.at, "the lower bound of BETWEEN exceeds the upper bound")
	}
	return not(junction(isTrue, p.less(x, low), p.less(high, x)))
}

// stringSet parses a list in parentheses and sorts it.
func (p *parser) stringSet() [][]byte {
	p.require("(")
	set := [][]byte{p.stringLiteral()}
	for p.accept(",") {
		set = append(set, p.stringLiteral())
	}
	p.require(")")
	slices.SortFunc(set, bytes.Compare)
	return set
}

func (p *parser) stringLiteral() []byte {
	if p.token.kind != tokenString {
		p.expected("a string in single quotes")
	}
	text := []byte(p.token.text)
	p.advance()
	return text
}

func (p *parser) numeric(x operand) operand {
	if x.constant.kind == kindString || x.constant.kind == kindBool {
		p.fail(x.at, "only numbers can be ordered")
	}
	return x
}

func (p *parser) operand() operand {
	x := operand{at: p.token.at}
	switch {
	case p.token.kind == tokenName:
		x.property = p.token.text
		p.advance()
	case p.token.kind == tokenString:
		x.constant = value{kind: kindString, text: p.stringLiteral()}
	case p.accept("TRUE"):
		x.constant = value{kind: kindBool, integer: 1}
	case p.accept("FALSE"):
		x.constant = value{kind: kindBool}
	case p.accept("NULL"):
		p.fail(x.at, "NULL cannot be compared: write IS NULL or IS NOT NULL")
	case p.accept("-"):
		x.constant = p.number("-")
	case p.accept("+"), p.token.kind == tokenNumber:
		x.constant = p.number("")
	default:
		p.expected("a property name or a constant")
	}
	return x
}

// number gives a literal the narrowest type that holds it.
func (p *parser) number(sign string) value {
	if p.token.kind != tokenNumber {
		p.expected("a number")
	}
	kinds := []kind{kindInt32, kindInt64}
	if strings.ContainsAny(p.token.text, ".eE") {
		kinds = []kind{kindFloat}
	}
	for _, k := range kinds {
		if v, ok := parseAs(k, sign+strings.TrimRight(p.token.text, "lL")); ok {
			p.advance()
			return v
		}
	}
	p.fail(p.token.at, "the number does not fit 64 bits")
	return value{}
}
