package generated

import (
	"fmt"
	"go/ast"
	"go/token"
	"go/types"
	"path"
	"slices"
	"strings"

	"lockstep/internal/prng"
)

// walker finds the mutants of one file.
type walker struct {
	filter
	pkg      *types.Package
	file     *token.File
	text     string
	function *ast.FuncDecl
	seen     map[string]int // how often each change has occurred, by its function and text
	found    []Mutant
}

func (w *walker) mutantsOf(tree *ast.File) []Mutant {
	if leftOutFile.MatchString(path.Base(w.file.Name())) {
		return nil
	}
	for _, decl := range tree.Decls {
		if d, ok := decl.(*ast.FuncDecl); ok && !w.leftOutFunction(d) {
			w.function = d
			ast.Inspect(d.Body, w.visit)
		}
	}
	return w.found
}

func (w *walker) visit(n ast.Node) bool {
	if e, ok := n.(ast.Expr); w.leftOut(n) || (ok && w.constant(e)) {
		return false
	}
	switch n := n.(type) {
	case *ast.BlockStmt:
		w.dropStatements(n.List)
	case *ast.CaseClause:
		w.dropStatements(n.Body)
	case *ast.IfStmt:
		w.negate(n.Cond)
	case *ast.SwitchStmt:
		w.negateCases(n)
	case *ast.BinaryExpr:
		w.dropClauses(n)
		w.moveBound(n)
		w.swapVariables(n.X, n.Y)
	case *ast.CallExpr:
		w.swapMinMax(n)
		w.swapVariables(n.Args...)
	}
	return true
}

func (w *walker) dropStatements(list []ast.Stmt) {
	for _, s := range list {
		if w.leftOut(s) {
			continue
		}
		switch s := s.(type) {
		case *ast.IfStmt:
			if s.Else == nil && w.condition(s.Cond) {
				w.add(DropStatement, "if "+w.textOf(s.Cond)+" {…}", w.replace(s.Cond, "false"))
			}
		case *ast.AssignStmt:
			if s.Tok != token.DEFINE {
				w.drop(s)
			}
		case *ast.ExprStmt, *ast.IncDecStmt, *ast.DeferStmt:
			w.drop(s)
		}
	}
}

func (w *walker) drop(s ast.Stmt) {
	w.add(DropStatement, w.textOf(s), w.around(s, "if "+call("Keep")+") { ", " }"))
}

// dropClauses gives each operand of && or || the value with which it has no say.
func (w *walker) dropClauses(e *ast.BinaryExpr) {
	if e.Op != token.LAND && e.Op != token.LOR {
		return
	}
	neutral := fmt.Sprint(e.Op == token.LAND)
	for _, clause := range []ast.Expr{e.X, e.Y} {
		inner, ok := clause.(*ast.BinaryExpr)
		chained := ok && inner.Op == e.Op
		if !chained && w.condition(clause) {
			w.add(DropClause, e.Op.String()+" "+w.textOf(clause), w.replace(clause, neutral))
		}
	}
}

func (w *walker) negate(e ast.Expr) {
	if w.condition(e) {
		w.add(Negate, w.textOf(e), w.around(e, call("Negate")+", ", ")"))
	}
}

func (w *walker) negateCases(s *ast.SwitchStmt) {
	if s.Tag != nil {
		return
	}
	for _, clause := range s.Body.List {
		for _, e := range clause.(*ast.CaseClause).List {
			w.negate(e)
		}
	}
}

// movedBounds gives each comparison its neighbour, and the order of equal operands that turns it into that.
var movedBounds = map[token.Token]struct {
	to  token.Token
	tie int
}{
	token.LSS: {token.LEQ, -1},
	token.LEQ: {token.LSS, 1},
	token.GTR: {token.GEQ, 1},
	token.GEQ: {token.GTR, -1},
}

// moveBound exchanges < and <=, or > and >=, and takes away a "+ 1" or "- 1".
func (w *walker) moveBound(e *ast.BinaryExpr) {
	if !isInteger(w.info.TypeOf(e.X)) {
		return
	}
	if moved, ok := movedBounds[e.Op]; ok {
		wrap := w.around(e, call("Compare")+", ", fmt.Sprintf(", %d) %s 0", moved.tie, e.Op))
		wrap.operator, wrap.operatorEnd = w.file.Offset(e.OpPos), w.file.Offset(e.OpPos)+len(e.Op.String())
		w.add(OffByOne, fmt.Sprintf("%s → %s", w.textOf(e), moved.to), wrap)
	}
	if (e.Op == token.ADD || e.Op == token.SUB) && w.textOf(e.Y) == "1" && w.pure(e.X) {
		w.add(OffByOne, w.textOf(e)+" → "+w.textOf(e.X), w.replace(e, w.textOf(e.X)))
	}
}

func (w *walker) swapMinMax(e *ast.CallExpr) {
	name := w.builtin(e)
	other, ok := map[string]string{"min": "max", "max": "min"}[name]
	if ok && w.pure(e) {
		w.add(SwapOperand, w.textOf(e)+" → "+other, w.replace(e, other+strings.TrimPrefix(w.textOf(e), name)))
	}
}

// swapVariables replaces an offset, an epoch, a time or the like by another that is at hand:
// a field by a field of the same struct, and a local variable by another.
func (w *walker) swapVariables(operands ...ast.Expr) {
	for _, e := range operands {
		t := w.info.TypeOf(e)
		if _, named := types.Unalias(t).(*types.Named); !named || !isInteger(t) || !w.pure(e) {
			continue
		}
		var others []string
		switch e := e.(type) {
		case *ast.Ident:
			others = w.otherLocals(e)
		case *ast.SelectorExpr:
			others = w.otherFields(e)
		}
		if len(others) > 0 {
			other := others[prng.HashString(w.function.Name.Name+w.textOf(e))%uint64(len(others))]
			w.add(SwapOperand, w.textOf(e)+" → "+other, w.replace(e, other))
		}
	}
}

func (w *walker) otherLocals(e *ast.Ident) (names []string) {
	v, ok := w.info.Uses[e].(*types.Var)
	if !ok {
		return nil
	}
	innermost := w.pkg.Scope().Innermost(e.Pos())
	for scope := innermost; scope != w.pkg.Scope(); scope = scope.Parent() {
		for _, name := range scope.Names() {
			_, visible := innermost.LookupParent(name, e.Pos())
			other, ok := visible.(*types.Var)
			if ok && other != v && types.Identical(other.Type(), v.Type()) && !slices.Contains(names, name) {
				names = append(names, name)
			}
		}
	}
	return names
}

func (w *walker) otherFields(e *ast.SelectorExpr) (names []string) {
	selection := w.info.Selections[e]
	if selection == nil {
		return nil
	}
	owner := selection.Recv().Underlying()
	if p, ok := owner.(*types.Pointer); ok {
		owner = p.Elem().Underlying()
	}
	fields, ok := owner.(*types.Struct)
	if !ok {
		return nil
	}
	for f := range fields.Fields() {
		visible := f.Exported() || f.Pkg() == w.pkg
		if visible && f.Name() != e.Sel.Name && types.Identical(f.Type(), selection.Type()) {
			names = append(names, w.textOf(e.X)+"."+f.Name())
		}
	}
	return names
}

// pure reports whether an expression can be evaluated twice.
func (w *walker) pure(e ast.Expr) bool {
	for n := range ast.Preorder(e) {
		c, ok := n.(*ast.CallExpr)
		if ok && !w.info.Types[c.Fun].IsType() && !slices.Contains([]string{"len", "cap", "min", "max"}, w.builtin(c)) {
			return false
		}
	}
	return true
}

func (w *walker) constant(e ast.Expr) bool { return w.info.Types[e].Value != nil }

// condition reports whether e is a plain bool that is not constant.
func (w *walker) condition(e ast.Expr) bool {
	_, plain := w.info.TypeOf(e).(*types.Basic)
	return plain && !w.constant(e)
}

func isInteger(t types.Type) bool {
	if t == nil {
		return false
	}
	b, ok := t.Underlying().(*types.Basic)
	return ok && b.Info()&types.IsInteger != 0
}

func (w *walker) textOf(n ast.Node) string {
	return w.text[w.file.Offset(n.Pos()):w.file.Offset(n.End())]
}

func (w *walker) around(n ast.Node, before, after string) wrap {
	return wrap{start: w.file.Offset(n.Pos()), end: w.file.Offset(n.End()), before: before, after: after}
}

// replace makes the mutant use another value. The product's expression is still evaluated.
func (w *walker) replace(e ast.Expr, other string) wrap {
	return w.around(e, call("Value")+", ", ", "+other+")")
}

func (w *walker) add(operator Operator, change string, wrap wrap) {
	change = strings.Join(strings.Fields(change), " ")
	key := strings.Join([]string{w.file.Name(), w.function.Name.Name, string(operator), change}, "\n")
	w.seen[key]++
	w.found = append(w.found, Mutant{
		Name:     fmt.Sprintf("%010x", prng.Hash(prng.HashString(key), uint64(w.seen[key]))>>24),
		File:     w.file.Name(),
		Line:     w.file.Line(w.file.Pos(wrap.start)),
		Function: w.function.Name.Name,
		Operator: operator,
		Change:   change,
		wrap:     wrap,
	})
}
