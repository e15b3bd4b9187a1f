package main

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"runtime"
	"strings"

	"golang.org/x/tools/go/packages"
)

// load reads the importable packages of the module in dir. It checks only declarations, from source,
// because export data would need a build of every release.
func load(dir string) (module, error) {
	const mode = packages.NeedName | packages.NeedFiles | packages.NeedImports | packages.NeedDeps
	listed, err := packages.Load(&packages.Config{Dir: dir, Mode: mode, Env: append(os.Environ(), "CGO_ENABLED=0")}, "./...")
	if err != nil {
		return nil, err
	}
	if packages.PrintErrors(listed) > 0 || len(listed) == 0 {
		return nil, fmt.Errorf("%s holds no module that compiles", dir)
	}
	m := module{}
	for _, p := range listed {
		if p.Name == "main" || strings.Contains(p.PkgPath+"/", "/internal/") {
			continue
		}
		m[p.PkgPath], err = declarations(p)
		if err != nil {
			return nil, err
		}
	}
	return m, nil
}

// Releases share most libraries, so each file is parsed once. Types are not shared: a comparison changes them.
var (
	positions = token.NewFileSet()
	parsed    = map[string]*ast.File{}
)

// declarations type-checks a package without the bodies of its functions, and keeps the result in p.
func declarations(p *packages.Package) (_ *types.Package, err error) {
	if p.PkgPath == "unsafe" {
		return types.Unsafe, nil
	}
	if p.Types != nil {
		return p.Types, nil
	}
	var files []*ast.File
	for _, name := range p.GoFiles {
		if parsed[name] == nil {
			parsed[name], err = parser.ParseFile(positions, name, nil, parser.SkipObjectResolution)
			if err != nil {
				return nil, err
			}
		}
		files = append(files, parsed[name])
	}
	conf := types.Config{IgnoreFuncBodies: true, Importer: imports(p.Imports), Sizes: types.SizesFor("gc", runtime.GOARCH)}
	p.Types, err = conf.Check(p.PkgPath, positions, files, nil)
	return p.Types, err
}

// imports are those of one package, by the path in its source.
type imports map[string]*packages.Package

// Import implements types.Importer.
func (i imports) Import(path string) (*types.Package, error) { return declarations(i[path]) }
