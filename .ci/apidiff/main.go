// Command apidiff fails when the module in directory NEW breaks the exported API of one
// in any OLD. Unlike golang.org/x/exp/cmd/apidiff, it accepts a type that moved to another
// package and left an alias, and it still compares that type's fields and methods.
package main

import (
	"fmt"
	"go/types"
	"log"
	"maps"
	"os"
	"slices"
	"strings"

	"golang.org/x/exp/apidiff"
)

// module holds the importable packages of a module by path.
type module map[string]*types.Package

func main() {
	log.SetFlags(0)
	if len(os.Args) < 3 {
		log.Fatal("usage: apidiff OLD… NEW")
	}
	last := len(os.Args) - 1
	for _, old := range os.Args[1:last] {
		breaks, err := compare(old, os.Args[last])
		if err != nil {
			log.Fatal(err)
		}
		if len(breaks) > 0 {
			log.Fatalf("incompatible API changes since %s:\n%s", old, strings.Join(breaks, "\n"))
		}
		fmt.Println("the exported API is compatible with", old)
	}
}

func compare(oldDir, newDir string) (breaks []string, err error) {
	before, err := load(oldDir)
	if err != nil {
		return nil, err
	}
	after, err := load(newDir)
	if err != nil {
		return nil, err
	}
	// No program of the release can name an internal package, or one that is new.
	unnamed := func(p *types.Package) bool {
		return internal(p) || p != nil && after[p.Path()] != nil && before[p.Path()] == nil
	}
	paths := slices.Sorted(maps.Keys(before))
	for _, path := range paths {
		if after[path] != nil {
			undoMoves(before[path], after[path], unnamed)
		}
	}
	hidden := types.NewPackage("internal", "internal")
	for _, m := range []module{before, after} {
		seen := map[*types.Package]bool{}
		for _, p := range m {
			mergeInternal(p, hidden, unnamed, seen)
		}
	}
	for _, path := range paths {
		if after[path] == nil {
			breaks = append(breaks, path+": removed")
			continue
		}
		for _, c := range apidiff.Changes(before[path], after[path]).Changes {
			if !c.Compatible {
				breaks = append(breaks, path+": "+c.Message)
			}
		}
	}
	return breaks, nil
}

// undoMoves gives each moved type its former package and name, by which apidiff matches types.
func undoMoves(before, after *types.Package, unnamed func(*types.Package) bool) {
	for _, name := range before.Scope().Names() {
		was, _ := before.Scope().Lookup(name).(*types.TypeName)
		now, _ := after.Scope().Lookup(name).(*types.TypeName)
		if was == nil || now == nil || !now.IsAlias() {
			continue
		}
		if was.IsAlias() {
			undoRetarget(was, now, unnamed)
			continue
		}
		if moved, ok := types.Unalias(now.Type()).(*types.Named); ok && moved.Obj().Pkg() != after {
			undoUnexportedMoves(before, after, moved.Obj().Pkg())
			*moved.Obj() = *types.NewTypeName(now.Pos(), after, name, moved.Origin())
		}
	}
}

// undoRetarget handles an alias whose target moved from one package to another.
func undoRetarget(was, now *types.TypeName, unnamed func(*types.Package) bool) {
	old, _ := types.Unalias(was.Type()).(*types.Named)
	moved, _ := types.Unalias(now.Type()).(*types.Named)
	if old != nil && moved != nil && internal(old.Obj().Pkg()) && unnamed(moved.Obj().Pkg()) {
		*old.Obj() = *types.NewTypeName(was.Pos(), was.Pkg(), was.Name(), old.Origin())
		*moved.Obj() = *types.NewTypeName(now.Pos(), now.Pkg(), now.Name(), moved.Origin())
	}
}

// mergeInternal puts the remaining types of internal and new packages into one. No caller can name
// their package, so a move between two of them breaks nothing.
func mergeInternal(p, hidden *types.Package, unnamed func(*types.Package) bool, seen map[*types.Package]bool) {
	if seen[p] {
		return
	}
	seen[p] = true
	for _, imported := range p.Imports() {
		mergeInternal(imported, hidden, unnamed, seen)
	}
	for _, name := range p.Scope().Names() {
		if t, _ := p.Scope().Lookup(name).(*types.TypeName); t != nil && unnamed(t.Pkg()) {
			*t = *types.NewTypeName(t.Pos(), hidden, name, t.Type())
		}
	}
}

func internal(p *types.Package) bool { return p != nil && strings.Contains(p.Path()+"/", "/internal/") }

// undoUnexportedMoves does the same for unexported types that moved to part. Exported fields
// and methods can expose them, but no caller can name them, so they leave no alias.
func undoUnexportedMoves(before, after, part *types.Package) {
	for _, name := range before.Scope().Names() {
		moved, _ := part.Scope().Lookup(name).(*types.TypeName)
		if moved != nil && !moved.Exported() && after.Scope().Lookup(name) == nil {
			*moved = *types.NewTypeName(moved.Pos(), after, name, moved.Type())
		}
	}
}
