package rules

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// This file finds the names of findings in the source. It goes by spelling, because type checking would take minutes.
//
// A function reports if it builds a Finding, is called "fail", or passes a carrier on to one that reports.
// A rule's name is a string constant of the usual form that is an argument of such a function or a field of a
// Finding, is assigned to a carrier, or is returned as one.

// judgesCode are the folders and files that make findings.
var judgesCode = []string{"checker", "sim", "scenarios", "chaos/live", "chaos/run.go"}

var (
	carrier  = regexp.MustCompile(`^(name|finding|kind)$`)
	nameForm = regexp.MustCompile(`^[a-z]+(-[a-z]+)*$`)
)

// use is a name in the source. Its judge is "" if that is written elsewhere.
type use struct{ judge, name, place string }

type function struct {
	*ast.FuncDecl
	dir string
}

type source struct {
	files     *token.FileSet
	functions []function
	constants map[string]string // by scoped name
	reporters map[string]bool   // by scoped name
	uses      []use
}

// scoped qualifies a name with its folder, unless it is exported.
func scoped(dir, name string) string {
	if ast.IsExported(name) || name == "fail" {
		return name
	}
	return dir + "." + name
}

func namesInSource(t *testing.T) []use {
	t.Helper()
	s := &source{files: token.NewFileSet(), constants: map[string]string{}, reporters: map[string]bool{"fail": true}}
	for _, root := range judgesCode {
		if err := filepath.WalkDir(filepath.Join("../..", root), s.parse); err != nil {
			t.Fatal(err)
		}
	}
	for known := 0; known < len(s.reporters); {
		known = len(s.reporters)
		for _, f := range s.functions {
			if s.passesOn(f) {
				s.reporters[scoped(f.dir, f.Name.Name)] = true
			}
		}
	}
	for _, f := range s.functions {
		s.collect(f)
	}
	return s.uses
}

func (s *source) parse(path string, entry fs.DirEntry, err error) error {
	if err != nil || entry.IsDir() || filepath.Ext(path) != ".go" || strings.HasSuffix(path, "_test.go") {
		return err
	}
	file, err := parser.ParseFile(s.files, path, nil, parser.SkipObjectResolution)
	if err != nil {
		return err
	}
	dir := filepath.Dir(path)
	for n := range ast.Preorder(file) {
		switch n := n.(type) {
		case *ast.FuncDecl:
			s.functions = append(s.functions, function{n, dir})
		case *ast.GenDecl:
			for _, spec := range n.Specs {
				if v, ok := spec.(*ast.ValueSpec); ok && n.Tok == token.CONST && len(v.Values) == 1 {
					s.constants[scoped(dir, v.Names[0].Name)] = s.value(dir, v.Values[0])
				}
			}
		}
	}
	return nil
}

// spelling is the last identifier of x or y.x, or "".
func spelling(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.Ident:
		return e.Name
	case *ast.SelectorExpr:
		return e.Sel.Name
	case *ast.ArrayType:
		return spelling(e.Elt)
	}
	return ""
}

// value is a constant that has the form of a name, or "".
func (s *source) value(dir string, e ast.Expr) string {
	literal, ok := e.(*ast.BasicLit)
	if !ok {
		return s.constants[scoped(dir, spelling(e))]
	}
	text, _ := strconv.Unquote(literal.Value) // a number has no text
	return nameForm.FindString(text)
}

// reports lists, for each finding that a function makes, the expressions among which are its judge and its name.
func (s *source) reports(f function) (all [][]ast.Expr) {
	for n := range ast.Preorder(f.FuncDecl) {
		switch n := n.(type) {
		case *ast.CallExpr:
			if s.reporters[scoped(f.dir, spelling(n.Fun))] {
				all = append(all, beforeFormat(n.Args))
			}
		case *ast.CompositeLit:
			if spelling(n.Type) == "Finding" {
				all = append(all, namingFields(n))
			}
		}
	}
	return all
}

func beforeFormat(arguments []ast.Expr) []ast.Expr {
	for i, e := range arguments {
		if literal, ok := e.(*ast.BasicLit); ok && strings.Contains(literal.Value, "%") {
			return arguments[:i]
		}
	}
	return arguments
}

func namingFields(finding ast.Node) (values []ast.Expr) {
	for n := range ast.Preorder(finding) {
		if field, ok := n.(*ast.KeyValueExpr); ok && slices.Contains([]string{"Judge", "Name", "Kind"}, spelling(field.Key)) {
			values = append(values, field.Value)
		}
	}
	return values
}

// passesOn reports whether a function takes the name of a finding from its caller.
func (s *source) passesOn(f function) bool {
	for _, e := range slices.Concat(s.reports(f)...) {
		if carrier.MatchString(spelling(e)) && declares(f.Type.Params, spelling(e)) {
			return true
		}
	}
	return false
}

func declares(list *ast.FieldList, name string) bool {
	return list != nil && slices.ContainsFunc(list.List, func(f *ast.Field) bool {
		return slices.ContainsFunc(f.Names, func(id *ast.Ident) bool { return id.Name == name })
	})
}

func (s *source) collect(f function) {
	reports := s.reports(f)
	for _, arguments := range reports {
		s.note(f, arguments...)
	}
	returnsName := declares(f.Type.Results, "name") && declares(f.Type.Results, "text")
	for n := range ast.Preorder(f.FuncDecl) {
		switch n := n.(type) {
		case *ast.ReturnStmt:
			if returnsName && len(n.Results) > 0 {
				s.note(f, n.Results[0])
			}
		case *ast.AssignStmt:
			for i, value := range n.Rhs {
				if len(reports) > 0 && carrier.MatchString(strings.ToLower(spelling(n.Lhs[i]))) {
					s.note(f, value)
				}
			}
		}
	}
}

// note takes the last name among some expressions for a rule, and one before it for its judge.
func (s *source) note(f function, expressions ...ast.Expr) {
	var u use
	for _, e := range expressions {
		if name := s.value(f.dir, e); name != "" {
			u = use{u.name, name, s.files.Position(e.Pos()).String()}
		}
	}
	if u.name != "" {
		s.uses = append(s.uses, u)
	}
}
