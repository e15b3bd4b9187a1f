package program

import (
	"strconv"
	"strings"
	"unicode/utf8"
)

// Printable quotes a text that has control characters or is not UTF-8, so that it stays on its
// line and cannot steer a terminal.
func Printable(s string) string {
	if !utf8.ValidString(s) || strings.ContainsFunc(s, func(r rune) bool { return !strconv.IsGraphic(r) }) {
		return strconv.QuoteToGraphic(s)
	}
	return s
}
