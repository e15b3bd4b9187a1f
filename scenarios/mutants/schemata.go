package mutants

import (
	"cmp"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"

	"lockstep/internal/mutation"
)

// Switch is the environment variable that names the active mutant of a shared build.
const Switch = mutation.Variable

// Schemata puts many mutants into one build. Each function that a mutant changes begins with
// a branch to the changed body, which is taken when Switch names that mutant.
type Schemata struct {
	// Texts are the files to lay over the repository, by path from its root.
	Texts map[string]string
	// Apart names the mutants that change more than function bodies and need their own build.
	Apart []string
}

// branch is text to insert at the start of a function body.
type branch struct {
	file   *source
	offset int
	text   string
}

// Combine makes the schemata of the mutants. root is the repository.
func Combine(root string, ms []Mutant) (*Schemata, error) {
	s := &Schemata{Texts: map[string]string{}}
	var all []branch
	for _, m := range ms {
		branches, err := m.branches(root)
		if err != nil {
			return nil, err
		}
		if len(branches) == 0 {
			s.Apart = append(s.Apart, m.Name)
		}
		all = append(all, branches...)
	}
	slices.SortStableFunc(all, func(a, b branch) int { return b.offset - a.offset })
	for _, b := range all {
		text := cmp.Or(s.Texts[b.file.path], b.file.text)
		s.Texts[b.file.path] = text[:b.offset] + b.text + text[b.offset:]
		s.Texts[path.Join(path.Dir(b.file.path), "active_mutant.go")] = fmt.Sprintf("package %s\n\nimport \"os\"\n\nvar activeMutant = os.Getenv(%q)\n", b.file.pkg, Switch)
	}
	return s, nil
}

// branches returns none if the mutant changes anything outside function bodies.
func (m Mutant) branches(root string) (out []branch, err error) {
	texts, err := m.Apply(root)
	if err != nil {
		return nil, err
	}
	for _, file := range slices.Sorted(maps.Keys(texts)) {
		raw, err := os.ReadFile(filepath.Join(root, filepath.FromSlash(file)))
		if err != nil {
			return nil, err
		}
		before, err := parseSource(file, string(raw))
		if err != nil {
			return nil, err
		}
		after, err := parseSource(file, texts[file])
		if err != nil {
			return nil, fmt.Errorf("mutant %s: %w", m.Name, err)
		}
		if before.outline != after.outline {
			return nil, nil
		}
		for i, f := range after.funcs {
			if f.body == before.funcs[i].body {
				continue
			}
			call := fmt.Sprintf("return func() %s %s()", f.results, f.body)
			if f.results == "" {
				call = fmt.Sprintf("func() %s(); return", f.body)
			}
			out = append(out, branch{before, before.funcs[i].offset + 1, fmt.Sprintf("if activeMutant == %q { %s };", m.Name, call)})
		}
	}
	return out, nil
}

// source is a Go file, split into its function bodies and the outline around them.
type source struct {
	path, pkg, text, outline string
	funcs                    []function
}

type function struct {
	offset        int // of the body
	results, body string
}

func parseSource(name, text string) (*source, error) {
	file, err := parser.ParseFile(token.NewFileSet(), name, text, parser.SkipObjectResolution)
	if err != nil {
		return nil, err
	}
	textOf := func(n ast.Node) string { return text[n.Pos()-file.FileStart : n.End()-file.FileStart] }
	s, done := &source{path: name, pkg: file.Name.Name, text: text}, 0
	for _, decl := range file.Decls {
		d, ok := decl.(*ast.FuncDecl)
		if !ok || d.Body == nil {
			continue
		}
		f := function{offset: int(d.Body.Pos() - file.FileStart), body: textOf(d.Body)}
		if d.Type.Results != nil {
			f.results = textOf(d.Type.Results)
		}
		s.funcs, s.outline, done = append(s.funcs, f), s.outline+text[done:f.offset], f.offset+len(f.body)
	}
	s.outline += text[done:]
	return s, nil
}
