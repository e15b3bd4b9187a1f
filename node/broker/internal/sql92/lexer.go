package sql92

import (
	"slices"
	"strings"
)

type tokenKind uint8

const (
	tokenEnd    tokenKind = iota
	tokenSymbol           // an operator, or a keyword in upper case
	tokenName
	tokenString // text is the value, without quotes
	tokenNumber
)

type token struct {
	kind tokenKind
	text string
	at   int // byte offset in the source
}

var (
	keywords  = []string{"AND", "OR", "NOT", "BETWEEN", "IN", "IS", "NULL", "TRUE", "FALSE", "CONTAINS", "STARTSWITH", "ENDSWITH"}
	operators = []string{"<>", "<=", ">=", "<", ">", "=", "(", ")", ",", "+", "-"}
)

const (
	digits  = "0123456789"
	letters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ_$"
)

// span counts the leading bytes of s that are in set.
func span(s, set string) int { return len(s) - len(strings.TrimLeft(s, set)) }

// advance reads the next token.
func (p *parser) advance() {
	p.skipBlanks()
	p.tokens++
	p.token = token{at: len(p.source) - len(p.rest)}
	switch s := p.rest; {
	case s == "":
	case s[0] == '\'':
		p.readString()
	case span(s, letters) > 0:
		p.take(tokenName, span(s, letters+digits))
		if upper := strings.ToUpper(p.token.text); slices.Contains(keywords, upper) {
			p.token.kind, p.token.text = tokenSymbol, upper
		}
	case numberLength(s) > 0:
		p.take(tokenNumber, numberLength(s))
	default:
		p.readOperator()
	}
}

func (p *parser) take(kind tokenKind, length int) {
	p.token.kind, p.token.text, p.rest = kind, p.rest[:length], p.rest[length:]
}

// skipBlanks skips white space and comments.
func (p *parser) skipBlanks() {
	for {
		p.rest = strings.TrimLeft(p.rest, " \t\n\r\f")
		switch {
		case strings.HasPrefix(p.rest, "--"):
			p.rest = strings.TrimLeftFunc(p.rest, func(r rune) bool { return r != '\n' && r != '\r' })
		case strings.HasPrefix(p.rest, "/*"):
			_, after, closed := strings.Cut(p.rest[2:], "*/")
			if !closed {
				p.fail(len(p.source)-len(p.rest), "the comment has no closing */")
			}
			p.rest = after
		default:
			return
		}
	}
}

func (p *parser) readString() {
	for i := 1; i < len(p.rest); i++ {
		if strings.HasPrefix(p.rest[i:], "''") {
			i++
		} else if p.rest[i] == '\'' {
			p.take(tokenString, i+1)
			p.token.text = strings.ReplaceAll(p.token.text[1:i], "''", "'")
			return
		}
	}
	p.fail(p.token.at, "the string has no closing quote")
}

func (p *parser) readOperator() {
	for _, op := range operators {
		if strings.HasPrefix(p.rest, op) {
			p.take(tokenSymbol, len(op))
			return
		}
	}
	hint := ""
	switch p.rest[0] {
	case '!':
		hint = ": write <> or NOT"
	case '&', '|':
		hint = ": write AND or OR"
	case '"':
		hint = ": put strings in single quotes"
	}
	p.fail(p.token.at, "unexpected character "+quote(string([]rune(p.rest)[0]))+hint)
}

// numberLength is the length of the number that s begins with, or 0.
func numberLength(s string) int {
	n := span(s, digits)
	if n > 0 && span(s[n:], "lL") > 0 {
		return n + 1
	}
	if strings.HasPrefix(s[n:], ".") {
		n += 1 + span(s[n+1:], digits)
	}
	if n == 0 || s[:n] == "." {
		return 0
	}
	if span(s[n:], "eE") > 0 {
		exponent := n + 1 + min(1, span(s[n+1:], "+-"))
		if length := span(s[exponent:], digits); length > 0 {
			return exponent + length
		}
	}
	return n
}
