package generated

import (
	"go/ast"
	"go/token"
	"go/types"
	"path"
	"regexp"
	"slices"
)

// What is not mutated: texts, metrics, option tables and the checks themselves. A world cannot judge
// the first two, draws its options past the third, and does not fail when one of the last is gone.
var (
	// Packages, by the last element of their path. Calls of them and values of their types are left out too.
	textPackages   = []string{"fmt", "event", "plaintext"}
	metricPackages = []string{"metric", "health", "monitor", "traffic"}
	// Packages whose own code is left out, while their callers are not.
	optionPackages = []string{"config", "fields"}

	// checkFile names the files that hold only checks, and auditHook the fields that switch them on.
	checkFile = regexp.MustCompile(`/invariants(_\w+)?\.go$|^node/broker/.*audit\.go$|^storage/(raftstore/)?order\.go$`)
	auditHook = regexp.MustCompile(`^([aA]udit|[aA]udited)$`)

	leftOutFile = regexp.MustCompile(`^(gauges|metrics|rocketmq_metrics|prometheus|rates|latency|traffic|inspect|options|logger)(_\w+)?\.go$`)
	// A function is about texts or metrics if it has one of these names.
	leftOutFunction = regexp.MustCompile(`^(String|Error|Gauges|Metrics|Conditions|Inspect|Status|runtimeInfo|timerInfo)$`)
	// counters names the structs in which a part counts for its metrics.
	counters = regexp.MustCompile(`^([cC]ounts|[cC]ounters|[sS]tats|served|sent)$`)
)

const assertionPackage = "invariant"

func leftOutPackage(importPath string) bool {
	return onlyObserves(importPath) || slices.Contains(optionPackages, path.Base(importPath))
}

// onlyObserves reports whether a package serves texts, metrics or assertions.
func onlyObserves(importPath string) bool {
	name := path.Base(importPath)
	return name == assertionPackage || slices.Contains(textPackages, name) || slices.Contains(metricPackages, name)
}

// checkSet holds the full names of the functions that only check, count or tell.
type checkSet map[string]bool

// filter recognizes the code of one package that is left out.
type filter struct {
	info   *types.Info
	files  *token.FileSet
	checks checkSet
}

// noteChecks adds a package's checks to the set. A function that only calls checks is one too.
func (f filter) noteChecks(trees []*ast.File) {
	for before := -1; before != len(f.checks); {
		before = len(f.checks)
		for _, tree := range trees {
			onlyChecks := checkFile.MatchString(f.files.File(tree.Pos()).Name())
			for _, decl := range tree.Decls {
				d, ok := decl.(*ast.FuncDecl)
				if ok && d.Body != nil && (onlyChecks || f.isCheck(d)) {
					f.checks[f.info.Defs[d.Name].(*types.Func).FullName()] = true
				}
			}
		}
	}
}

// isCheck reports whether a function returns nothing, observes, and changes only its own variables.
func (f filter) isCheck(d *ast.FuncDecl) bool {
	if d.Name.Name == "Check" || d.Name.Name == "check" || d.Name.Name == "CheckInvariants" {
		return d.Type.Results == nil
	}
	observes, acts := false, d.Type.Results != nil
	ast.Inspect(d.Body, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.ExprStmt, *ast.IncDecStmt, *ast.AssignStmt, *ast.DeferStmt:
			if f.leftOut(n) {
				observes = true
			} else if !setsLocals(n) {
				acts = true
			}
		}
		return !acts
	})
	return observes && !acts
}

// setsLocals reports whether a statement assigns to plain names alone.
func setsLocals(n ast.Node) bool {
	isName := func(e ast.Expr) bool {
		_, ok := e.(*ast.Ident)
		return ok
	}
	switch n := n.(type) {
	case *ast.AssignStmt:
		return every(n.Lhs, isName)
	case *ast.IncDecStmt:
		return isName(n.X)
	}
	return false
}

func (f filter) leftOutFunction(d *ast.FuncDecl) bool {
	fn := f.info.Defs[d.Name].(*types.Func)
	if d.Body == nil || f.checks[fn.FullName()] || leftOutFunction.MatchString(fn.Name()) {
		return true
	}
	results := fn.Signature().Results()
	if results.Len() == 1 && (results.At(0).Type() == types.Typ[types.String] || observerType(results.At(0).Type())) {
		return true
	}
	// A function without results that is given a report or a list of samples fills it.
	return results.Len() == 0 && slices.ContainsFunc(slices.Collect(fn.Signature().Params().Variables()), func(p *types.Var) bool {
		_, isPointer := p.Type().(*types.Pointer)
		return isPointer && observerType(p.Type())
	})
}

// leftOut reports whether a node, with all that it contains, only checks, counts or tells.
func (f filter) leftOut(n ast.Node) bool {
	switch n := n.(type) {
	case *ast.CallExpr:
		fn := f.callee(n)
		return fn != nil && (f.checks[fn.Origin().FullName()] || (fn.Pkg() != nil && onlyObserves(fn.Pkg().Path())))
	case *ast.CompositeLit:
		return observerType(f.info.TypeOf(n))
	case *ast.ExprStmt:
		call, ok := n.X.(*ast.CallExpr)
		return ok && (f.leftOut(call) || f.emitsOrPanics(call))
	case *ast.IncDecStmt:
		return f.observed(n.X)
	case *ast.AssignStmt:
		return every(n.Lhs, f.observed)
	case *ast.BlockStmt:
		return len(n.List) > 0 && every(n.List, func(s ast.Stmt) bool { return f.leftOut(s) })
	case *ast.IfStmt:
		if isAuditHook(n.Cond) {
			return true
		}
		return n.Init == nil && f.leftOut(n.Body) && (n.Else == nil || f.leftOut(n.Else))
	case *ast.RangeStmt:
		return f.leftOut(n.Body)
	}
	return false
}

// isAuditHook recognizes "x.Audited" and "x.Audit != nil", also as the first clause of a condition.
func isAuditHook(e ast.Expr) bool {
	switch e := e.(type) {
	case *ast.BinaryExpr:
		return (e.Op == token.NEQ || e.Op == token.LAND) && isAuditHook(e.X)
	case *ast.SelectorExpr:
		return auditHook.MatchString(e.Sel.Name)
	}
	return false
}

func (f filter) callee(call *ast.CallExpr) *types.Func {
	name, _ := call.Fun.(*ast.Ident)
	if s, ok := call.Fun.(*ast.SelectorExpr); ok {
		name = s.Sel
	}
	fn, _ := f.info.Uses[name].(*types.Func)
	return fn
}

func (f filter) emitsOrPanics(call *ast.CallExpr) bool {
	if f.builtin(call) == "panic" {
		return true
	}
	return len(call.Args) == 1 && types.TypeString(f.info.TypeOf(call.Args[0]), nil) == module+"internal/event.Event"
}

// builtin is the name of the built-in function that is called, or "".
func (f filter) builtin(call *ast.CallExpr) string {
	if name, ok := call.Fun.(*ast.Ident); ok && f.info.Types[name].IsBuiltin() {
		return name.Name
	}
	return ""
}

// observed reports whether a variable is a metric or an event, or a part of one.
func (f filter) observed(e ast.Expr) bool {
	if observerType(f.info.TypeOf(e)) {
		return true
	}
	switch e := e.(type) {
	case *ast.SelectorExpr:
		_, isStruct := f.info.TypeOf(e).Underlying().(*types.Struct)
		return (isStruct && counters.MatchString(e.Sel.Name)) || f.observed(e.X)
	case *ast.IndexExpr:
		return f.observed(e.X)
	}
	return false
}

func observerType(t types.Type) bool {
	if p, ok := t.(*types.Pointer); ok {
		t = p.Elem()
	}
	named, ok := types.Unalias(t).(*types.Named)
	return ok && named.Obj().Pkg() != nil && onlyObserves(named.Obj().Pkg().Path())
}

func every[T any](list []T, holds func(T) bool) bool {
	return !slices.ContainsFunc(list, func(x T) bool { return !holds(x) })
}
