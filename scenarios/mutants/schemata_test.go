package mutants

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestCombine(t *testing.T) {
	root := t.TempDir()
	text := "package p\nconst c = 1\nfunc f() (n int) { return 2 }\nfunc g() { print(3) }\n"
	if err := os.WriteFile(filepath.Join(root, "p.go"), []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	s, err := Combine(root, []Mutant{
		{Name: "both", File: "p.go", Old: "2", New: "20", Edits: []Edit{{"p.go", "3", "30"}}},
		{Name: "constant", File: "p.go", Old: "1", New: "10", Edits: []Edit{{"p.go", "3", "4"}}},
	})
	if err != nil {
		t.Fatal(err)
	}
	want := `package p
const c = 1
func f() (n int) {if activeMutant == "both" { return func() (n int) { return 20 }() }; return 2 }
func g() {if activeMutant == "both" { func() { print(30) }(); return }; print(3) }
`
	if s.Texts["p.go"] != want || !slices.Equal(s.Apart, []string{"constant"}) || !strings.Contains(s.Texts["active_mutant.go"], Switch) {
		t.Errorf("got %+v", s)
	}
}
