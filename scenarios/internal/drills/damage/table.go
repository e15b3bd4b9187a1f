package damage

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"lockstep/storage/vfs/spoil"
)

// Result is a single fault's cell with its verdict.
type Result struct {
	Cell
	Verdict
}

// alike are the parts of labels that the table does not tell apart.
var alike = strings.NewReplacer("controller/", "", "watermark.tmp", "watermark")

var (
	queueName = regexp.MustCompile(`^consumequeue/[^/]+/[0-9]+/`)
	position  = regexp.MustCompile(`:(first|middle|last)$`)
)

// kindOfFile is the row in which a structure appears.
func kindOfFile(label spoil.Label) string {
	if label == spoil.WholeStore {
		return "The whole store"
	}
	name := queueName.ReplaceAllString(alike.Replace(string(label)), "consumequeue/TOPIC/QUEUE/")
	return "`" + position.ReplaceAllString(name, "") + "`"
}

// Table says in Markdown what became of each kind of file, for brokers or for controllers. Files
// with the same outcomes share a row.
func Table(results []Result, ofControllers bool) string {
	type row struct {
		files    []string
		outcomes string
	}
	results = slices.DeleteFunc(slices.Clone(results), func(r Result) bool { return r.ofControllers() != ofControllers || r.Outcome == NoEffect })
	var files []string
	for _, r := range results {
		files = append(files, kindOfFile(r.Faults[0].Structure))
	}
	slices.Sort(files)
	var rows []row
	for _, file := range slices.Compact(files) {
		of := func(nodes int) string {
			return summary(slices.DeleteFunc(slices.Clone(results), func(r Result) bool { return r.Nodes != nodes || kindOfFile(r.Faults[0].Structure) != file }))
		}
		outcomes := of(3) + " | " + of(1)
		if i := slices.IndexFunc(rows, func(r row) bool { return r.outcomes == outcomes }); i >= 0 {
			rows[i].files = append(rows[i].files, file)
		} else {
			rows = append(rows, row{[]string{file}, outcomes})
		}
	}
	table := "| Damaged | One of three | Alone |\n|---|---|---|\n"
	for _, r := range rows {
		table += fmt.Sprintf("| %s | %s |\n", strings.Join(r.files, ", "), r.outcomes)
	}
	return table
}

// summary gives the worst outcome of each kind of damage, in any mode and role.
func summary(results []Result) string {
	worst := map[spoil.Kind]Outcome{}
	var remedies []Remedy
	for _, r := range results {
		worst[r.Faults[0].Kind], remedies = max(worst[r.Faults[0].Kind], r.Outcome), append(remedies, r.Remedies...)
	}
	slices.Sort(remedies)
	words := map[Outcome]string{Healed: "heals", Refused: "operator (" + join(slices.Compact(remedies), " or ") + ")", Unnoticed: "**lost unnoticed**", Broken: "**broken**"}
	var parts []string
	for _, outcome := range []Outcome{Healed, Refused, Unnoticed, Broken} {
		kinds := slices.DeleteFunc(append(spoil.Kinds(), Exchanged, Copied, Swapped), func(k spoil.Kind) bool { return worst[k] != outcome })
		if len(kinds) > 0 && len(kinds) == len(worst) {
			return strings.ToUpper(words[outcome][:1]) + words[outcome][1:]
		} else if len(kinds) > 0 {
			list := join(kinds, ", ")
			parts = append(parts, strings.ToUpper(list[:1])+list[1:]+": "+words[outcome]+".")
		}
	}
	return cmp.Or(strings.Join(parts, " "), "–")
}

func join[T ~string](items []T, separator string) string {
	words := make([]string, len(items))
	for i, item := range items {
		words[i] = string(item)
	}
	return strings.Join(words, separator)
}
