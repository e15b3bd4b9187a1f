package readme

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
)

// A token of an expected line: a gap, which stands for any text, a number or spaces.
var token = regexp.MustCompile(`…|\b\d+(?:\.\d+)?| +`)

// refresh finds a line of the expected one's shape, and returns the expected line with its numbers and spacing.
func refresh(expected, actual string) (fresh string, ok bool) {
	pattern, template, from := "^", "", 0
	for i, at := range token.FindAllStringIndex(expected, -1) {
		literal, group, shown := expected[from:at[0]], `(\d+(?:\.\d+)?)`, fmt.Sprintf("${%d}", i+1)
		switch expected[at[0]] {
		case ' ':
			group = `( +)`
		case "…"[0]:
			group, shown = `(.*)`, "…"
		}
		pattern, template, from = pattern+regexp.QuoteMeta(literal)+group, template+strings.ReplaceAll(literal, "$", "$$")+shown, at[1]
	}
	shape := regexp.MustCompile(pattern + regexp.QuoteMeta(expected[from:]) + "$")
	return shape.ReplaceAllString(actual, template) + expected[from:], shape.MatchString(actual)
}

// excerpt returns the expected lines as the output has them. They must occur in order, and a line "…" is skipped.
func excerpt(expected, output string) (string, error) {
	lines, rest := strings.Split(expected, "\n"), strings.Split(output, "\n")
	for i, line := range lines {
		for found := line == "…" || line == ""; !found; rest = rest[1:] {
			if len(rest) == 0 {
				return "", fmt.Errorf("no line like %q", line)
			}
			lines[i], found = refresh(line, rest[0])
		}
	}
	return strings.Join(lines, "\n"), nil
}

func TestExcerpt(t *testing.T) {
	const output = "head\n  A3 pass   17  0.5s\nother\n9 runs in 1.2s, 0 failed\n"
	for expected, want := range map[string]string{
		"head\n…\n9 runs in …, 0 failed\n": "head\n…\n9 runs in …, 0 failed\n",
		" A3 pass 4294 10.1s":              "  A3 pass   17  0.5s",
		"8 runs in …":                      "9 runs in …",
		" A4 pass 17 0.5s":                 "",
		" A3 fail 17 0.5s":                 "",
		"other\nhead":                      "",
	} {
		if got, err := excerpt(expected, output); got != want || (err == nil) != (want != "") {
			t.Errorf("%q: got %q and %v, want %q", expected, got, err, want)
		}
	}
}
