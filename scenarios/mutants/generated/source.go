package generated

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"go/ast"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"strings"
)

const module = "lockstep/"

// Product names the packages of the machines and the store.
var Product = []string{
	"./node/broker/...", "./node/controller/...", "./node/namesrv", "./node/proxy/...", "./node/internal/...",
	"./storage", "./storage/internal/...", "./storage/raftstore",
}

// Source is the code of some packages, with every mutant that it allows.
type Source struct {
	Mutants []Mutant

	texts    map[string]string // by path from the root
	files    *token.FileSet
	importer types.Importer
}

// listed is a package as "go list" describes it.
type listed struct {
	ImportPath, Dir, Export string
	GoFiles                 []string
	DepOnly                 bool
}

// Load reads the packages that the patterns name in the repository at root.
func Load(ctx context.Context, root string, patterns ...string) (*Source, error) {
	packages, err := list(ctx, root, patterns)
	if err != nil {
		return nil, err
	}
	exports := map[string]string{}
	s := &Source{texts: map[string]string{}, files: token.NewFileSet()}
	s.importer = importer.ForCompiler(s.files, "gc", func(path string) (io.ReadCloser, error) { return os.Open(exports[path]) })
	checks := checkSet{}
	for _, p := range packages { // a package comes after those that it imports
		exports[p.ImportPath] = p.Export
		if p.DepOnly || leftOutPackage(p.ImportPath) {
			continue
		}
		if err := s.read(p, checks); err != nil {
			return nil, err
		}
	}
	return s, nil
}

func list(ctx context.Context, root string, patterns []string) ([]listed, error) {
	args := []string{"list", "-export", "-deps", "-json=ImportPath,Dir,Export,GoFiles,DepOnly"}
	var stderr bytes.Buffer
	c := exec.CommandContext(ctx, "go", append(args, patterns...)...)
	c.Dir, c.Stderr = root, &stderr
	text, err := c.Output()
	if err != nil {
		return nil, fmt.Errorf("go list: %w\n%s", err, &stderr)
	}
	var packages []listed
	for dec := json.NewDecoder(bytes.NewReader(text)); dec.More(); {
		var p listed
		if err := dec.Decode(&p); err != nil {
			return nil, fmt.Errorf("the output of go list: %w", err)
		}
		packages = append(packages, p)
	}
	return packages, nil
}

// read adds the mutants of one package.
func (s *Source) read(p listed, checks checkSet) error {
	var trees []*ast.File
	for _, name := range p.GoFiles {
		text, err := os.ReadFile(filepath.Join(p.Dir, name))
		if err != nil {
			return err
		}
		file := path.Join(strings.TrimPrefix(p.ImportPath, module), name)
		tree, err := parser.ParseFile(s.files, file, text, parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		s.texts[file] = string(text)
		trees = append(trees, tree)
	}
	info := &types.Info{
		Types:      map[ast.Expr]types.TypeAndValue{},
		Defs:       map[*ast.Ident]types.Object{},
		Uses:       map[*ast.Ident]types.Object{},
		Selections: map[*ast.SelectorExpr]*types.Selection{},
	}
	pkg, err := (&types.Config{Importer: s.importer}).Check(p.ImportPath, s.files, trees, info)
	if err != nil {
		return fmt.Errorf("type-check %s: %w", p.ImportPath, err)
	}
	f := filter{info: info, files: s.files, checks: checks}
	f.noteChecks(trees)
	for _, tree := range trees {
		file := s.files.File(tree.Pos())
		w := walker{filter: f, pkg: pkg, file: file, text: s.texts[file.Name()], seen: map[string]int{}}
		s.Mutants = append(s.Mutants, w.mutantsOf(tree)...)
	}
	return nil
}
