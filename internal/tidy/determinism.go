package tidy

import (
	"go/ast"
	"go/token"
	"strings"
)

// Deterministic lists the folders whose packages must give the same run for the
// same seed (DESIGN section 3). node/host is the real world and exempt; so is
// storage/vfs, which has the real files beside the simulated ones.
var Deterministic = []string{"internal/ha", "internal/prng", "internal/event", "internal/decide", "node/broker", "node/controller", "node/namesrv",
	"node/client", "node/proxy", "node/internal/chain", "node/internal/groupstart", "node/internal/pause", "node/internal/relay", "node/internal/suspicion", "node/internal/unseen", "node/wire", "node/host/maelstrom/session", "sim", "netsim", "node", "storage", "storage/internal", "storage/raftstore"}

// bannedImports may not appear in deterministic packages, nor may packages below them.
var bannedImports = map[string]string{
	"sync": "machines have no locks", "math/rand": "use internal/prng", "os": "machines touch no files", "syscall": "machines touch no files",
	"net": "machines touch no sockets", "context": "machines have no waits", "crypto/rand": "use internal/prng or what the host gives",
	"unsafe": "pointers must not be seen", "hash/maphash": "its seed is another in each process", "runtime": "what it tells differs from run to run",
	"log": "events are the log",
}

// bannedImport says why a deterministic package may not import path; "" when it may.
// A store has locks, because a host runs its lanes side by side.
func bannedImport(dir, path string) string {
	if path == "net/netip" || under(path, "sync") && under(dir, "storage") {
		return ""
	}
	for banned, why := range bannedImports {
		if under(path, banned) {
			return why
		}
	}
	return ""
}

// allowedTime are the names of package time that hold no clock.
var allowedTime = map[string]bool{"Duration": true, "Nanosecond": true, "Microsecond": true, "Millisecond": true,
	"Second": true, "Minute": true, "Hour": true, "ParseDuration": true}

// unordered are the names of package maps that walk a map.
var unordered = map[string]bool{"All": true, "Keys": true, "Values": true}

// IsDeterministic reports whether the package folder is under the bans.
func IsDeterministic(dir string) bool {
	if under(dir, "sim/simtest") || under(dir, "sim/testbed") { // they run worlds from outside: processes, time limits and users' code
		return false
	}
	for _, d := range Deterministic {
		if dir == d || d != "node" && d != "storage" && under(dir, d) {
			return true
		}
	}
	return false
}

// excused reports whether the line of pos carries a comment "tidy:word reason".
func (f *File) excused(pos token.Pos, word string) bool {
	line := f.Fset.Position(pos).Line
	for _, g := range f.AST.Comments {
		for _, c := range g.List {
			l := f.Fset.Position(c.Pos()).Line
			rest, ok := strings.CutPrefix(strings.TrimPrefix(c.Text, "//"), " tidy:"+word+" ")
			if ok && len(strings.TrimSpace(rest)) > 8 && (l == line || l == line-1) {
				return true
			}
		}
	}
	return false
}

// CheckDeterminism reports constructs that a deterministic package may not use.
// Map iteration and floats are checked by CheckTyped, which needs types.
func CheckDeterminism(f *File) []Problem {
	if f.Test() || !IsDeterministic(f.Dir()) {
		return nil
	}
	var out []Problem
	for _, im := range f.AST.Imports {
		path := strings.Trim(im.Path.Value, `"`)
		if why := bannedImport(f.Dir(), path); why != "" && !f.excused(im.Pos(), "import") {
			out = append(out, f.problem(im.Pos(), "determinism", "import %s: %s", path, why))
		}
		if im.Name != nil && (path == "time" || path == "maps") {
			out = append(out, f.problem(im.Pos(), "determinism", "import %s under its own name, by which its use is checked", path))
		}
	}
	ast.Inspect(f.AST, func(n ast.Node) bool {
		if what := bannedNode(n); what != "" && !f.excused(n.Pos(), "allow") {
			out = append(out, f.problem(n.Pos(), "determinism", "%s", what))
		}
		return true
	})
	return out
}

func bannedNode(n ast.Node) string {
	switch n := n.(type) {
	case *ast.GoStmt:
		return "go statement: machines have one thread"
	case *ast.SelectStmt:
		return "select: machines have no channels"
	case *ast.ChanType:
		return "channel: machines have no channels"
	case *ast.SelectorExpr:
		x, ok := n.X.(*ast.Ident)
		if ok && x.Name == "time" && x.Obj == nil && !allowedTime[n.Sel.Name] {
			return "time." + n.Sel.Name + ": the clock comes with each fact"
		}
		if ok && x.Name == "maps" && x.Obj == nil && unordered[n.Sel.Name] {
			return "maps." + n.Sel.Name + ": has another order from run to run"
		}
	case *ast.BasicLit:
		if n.Kind == token.STRING && strings.Contains(n.Value, "%p") {
			return "%p: pointers must not be seen"
		}
	}
	return ""
}
