package tidy

import (
	"go/ast"
	"go/types"
	"slices"
	"strings"
)

// MaxMethods limits the methods declared on one type under methodLimited. Tests are exempt.
const MaxMethods = 90

var methodLimited = []string{"node/broker", "node/controller", "scenarios/internal/harness"}

// CheckMethods reports each type with too many methods, at the first one over the limit.
func CheckMethods(files []*File) []Problem {
	type typeID struct{ dir, name string }
	counts := map[typeID]int{}
	var out []Problem
	for _, f := range files {
		if f.Test() || !slices.ContainsFunc(methodLimited, func(dir string) bool { return under(f.Dir(), dir) }) {
			continue
		}
		for _, d := range f.AST.Decls {
			fn, ok := d.(*ast.FuncDecl)
			if !ok || fn.Recv.NumFields() == 0 {
				continue
			}
			name, _, _ := strings.Cut(types.ExprString(fn.Recv.List[0].Type), "[")
			id := typeID{f.Dir(), strings.Trim(name, "(*)")}
			counts[id]++
			if counts[id] == MaxMethods+1 {
				out = append(out, f.problem(fn.Pos(), "methods", "type %s has more than %d methods: move a part to a type that owns its state", id.name, MaxMethods))
			}
		}
	}
	return out
}
