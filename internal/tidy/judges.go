package tidy

import (
	"go/ast"
	"go/types"
	"slices"
	"strings"
)

// judgeDirs hold the judges of simulated runs. So does each file that ends in _judge.go.
var judgeDirs = []string{
	"scenarios/internal/harness/judge",
	"scenarios/internal/harness/promise",
	"scenarios/internal/harness/model",
	"scenarios/internal/harness/workload",
	"scenarios/internal/harness/healing",
}

// faultKinds lists the constants of type FaultKind with their packages' names, except that of a scenario's own step.
func faultKinds(files []*File) map[string]bool {
	kinds := map[string]bool{}
	for _, f := range files {
		ast.Inspect(f.AST, func(n ast.Node) bool {
			if v, ok := n.(*ast.ValueSpec); ok && v.Type != nil && strings.HasSuffix(types.ExprString(v.Type), "FaultKind") {
				kinds[f.AST.Name.Name+"."+v.Names[0].Name] = v.Names[0].Name != "Action"
			}
			_, isFunc := n.(*ast.FuncDecl)
			return !isFunc
		})
	}
	return kinds
}

// CheckJudges reports judges that name a kind of fault. Each such place needs an exception for every other kind.
func CheckJudges(files []*File) (out []Problem) {
	kinds := faultKinds(files)
	for _, f := range files {
		isJudge := slices.Contains(judgeDirs, f.Dir()) || strings.HasSuffix(f.Path, "_judge.go")
		if !isJudge || f.Test() {
			continue
		}
		ast.Inspect(f.AST, func(n ast.Node) bool {
			if s, ok := n.(*ast.SelectorExpr); ok && kinds[types.ExprString(s)] {
				out = append(out, f.problem(s.Pos(), "judges", "a judge names the fault %s: ask the disk or package faultmodel", s.Sel.Name))
			}
			return true
		})
	}
	return out
}
