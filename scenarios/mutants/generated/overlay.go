package generated

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

const (
	switchPackage = "internal/mutation"
	switchImport  = "mutation_" // no name of the product hides it
	idMark        = "\x00"      // stands for the mutant's ID, which only its build knows
)

// call begins a call of a switch.
func call(function string) string { return switchImport + "." + function + "(" + idMark }

// wrap is the text that a mutant puts around a range of its file. It leaves the text inside
// alone, so mutants can nest. Only a comparison also has its operator replaced, by a comma.
type wrap struct {
	start, end            int
	before, after         string
	operator, operatorEnd int
}

// splice replaces a range of a file, which may be empty.
type splice struct {
	start, end int
	text       string
}

var packageClause = regexp.MustCompile(`(?m)^package \w+`)

// Overlay returns the files that put the mutants into one build, by path from the root.
// The ID of a mutant is its index in ms. Lines keep their numbers.
func (s *Source) Overlay(ms []Mutant) map[string]string {
	wraps := map[string][]wrap{}
	var names []string
	for id, m := range ms {
		w := m.wrap
		w.before = strings.Replace(w.before, idMark, strconv.Itoa(id), 1)
		wraps[m.File] = append(wraps[m.File], w)
		names = append(names, strconv.Quote(m.Name))
	}
	texts := map[string]string{
		switchPackage + "/installed.go": fmt.Sprintf("package mutation\n\nfunc init() { Install(%s) }\n", strings.Join(names, ", ")),
	}
	for file, all := range wraps {
		text := applyWraps(s.texts[file], all)
		at := packageClause.FindStringIndex(text)[1]
		texts[file] = fmt.Sprintf("%s; import %s %q%s", text[:at], switchImport, module+switchPackage, text[at:])
	}
	return texts
}

func applyWraps(text string, wraps []wrap) string {
	// Outer wraps come first. Of those with one range, the one that takes the operator is the innermost.
	slices.SortStableFunc(wraps, func(a, b wrap) int {
		return cmp.Or(cmp.Compare(a.start, b.start), cmp.Compare(b.end, a.end), cmp.Compare(a.operator, b.operator))
	})
	// At one offset, wraps close from the inside out before any opens.
	var splices []splice
	for _, w := range slices.Backward(wraps) {
		splices = append(splices, splice{w.end, w.end, w.after})
	}
	for _, w := range wraps {
		splices = append(splices, splice{w.start, w.start, w.before})
		if w.operator > 0 {
			splices = append(splices, splice{w.operator, w.operatorEnd, ","})
		}
	}
	slices.SortStableFunc(splices, func(a, b splice) int { return cmp.Compare(a.start, b.start) })
	var out strings.Builder
	done := 0
	for _, s := range splices {
		out.WriteString(text[done:s.start])
		out.WriteString(s.text)
		done = s.end
	}
	return out.String() + text[done:]
}
