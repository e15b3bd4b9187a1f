package rehearse

import (
	_ "embed"
	"fmt"
	"io"
	"strings"
	"text/template"
)

//go:embed report.txt
var textTemplate string

// WriteText writes the report for a terminal.
func (rep *Report) WriteText(w io.Writer) error {
	return template.Must(template.New("report").Funcs(template.FuncMap{"wrap": wrap}).Parse(textTemplate)).Execute(w, rep)
}

// wrap fills lines of 110 columns, for text that starts at the indent.
func wrap(indent int, text string) string {
	const width = 110
	var lines []string
	for _, word := range strings.Fields(text) {
		if last := len(lines) - 1; last >= 0 && indent+len(lines[last])+len(word) < width {
			lines[last] += " " + word
		} else {
			lines = append(lines, word)
		}
	}
	return strings.Join(lines, "\n"+strings.Repeat(" ", indent))
}

// String aligns the first column left and the others right.
func (t Table) String() string {
	widths := map[int]int{}
	for _, row := range t {
		for i, cell := range row {
			widths[i] = max(widths[i], len(cell))
		}
	}
	widths[0] = -widths[0]
	var b strings.Builder
	for _, row := range t {
		for i, cell := range row {
			fmt.Fprintf(&b, "  %*s", widths[i], cell)
		}
		b.WriteByte('\n')
	}
	return b.String()
}
