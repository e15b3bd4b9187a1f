package admincmd

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"strings"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"lockstep/internal/program"
)

// table is text in aligned columns. A row with one cell is a plain line.
type table struct{ text strings.Builder }

// newTable starts a table with its heading, or with a plain line.
func newTable(heading ...string) *table {
	t := &table{}
	t.row(heading...)
	return t
}

// row adds a row. An empty cell is shown as "-".
func (t *table) row(cells ...string) {
	for i, cell := range cells {
		if i > 0 {
			t.text.WriteByte('\t')
		}
		t.text.WriteString(printable(cmp.Or(cell, "-")))
	}
	t.text.WriteByte('\n')
}

// printable escapes control characters, so that a client's text cannot steer the terminal.
func printable(s string) string { return program.Printable(s) }

// number formats an integer for a cell.
func number[N ~int | ~int32 | ~int64 | ~uint32 | ~uint64](n N) string { return fmt.Sprintf("%d", n) }

// show prints a command's result: as JSON with --json, otherwise as the table.
func show[Result any](cmd *cobra.Command, t *tool, result Result, text *table) error {
	if t.json {
		e := json.NewEncoder(program.PrintableJSON(cmd.OutOrStdout()))
		e.SetIndent("", "  ")
		return e.Encode(result)
	}
	w := tabwriter.NewWriter(cmd.OutOrStdout(), 0, 0, 2, ' ', 0)
	if _, err := io.WriteString(w, text.text.String()); err != nil {
		return err
	}
	return w.Flush()
}

// blank adds an empty line. Columns are aligned anew after it.
func (t *table) blank() { t.row() }
