package tidy

import (
	"fmt"
	"go/token"
	"strings"
	"testing"
)

// TestMethodLimit adds a second file to a type that is exactly at the limit.
func TestMethodLimit(t *testing.T) {
	const dir = "node/broker/internal/p/"
	cases := []struct {
		name, path, receiver string
		methods, want        int
	}{
		{"at the limit", dir + "b.go", "(t *T)", 0, 0},
		{"one over", dir + "b.go", "(t *T)", 1, 1},
		{"reported once", dir + "b.go", "(t *T)", 5, 1},
		{"value receiver", dir + "b.go", "(T)", 1, 1},
		{"type parameters", dir + "b.go", "(t *T[K, V])", 1, 1},
		{"function", dir + "b.go", "", 1, 0},
		{"other type", dir + "b.go", "(u *U)", 1, 0},
		{"test file", dir + "b_test.go", "(t *T)", 1, 0},
		{"other package", "node/broker/b.go", "(t *T)", 1, 0},
		{"root package", "node/broker/b.go", "(t *T)", MaxMethods + 1, 1},
		{"outside the broker", "sim/b.go", "(t *T)", MaxMethods + 1, 0},
	}
	full := fileWithMethods(t, dir+"a.go", "(t *T)", MaxMethods)
	for _, c := range cases {
		got := CheckMethods([]*File{full, fileWithMethods(t, c.path, c.receiver, c.methods)})
		if len(got) != c.want || c.want > 0 && !strings.Contains(got[0].Text, "type T has more than 90 methods") {
			t.Errorf("%s: got %v, want %d problems with type T", c.name, got, c.want)
		}
	}
}

func fileWithMethods(t *testing.T, path, receiver string, n int) *File {
	t.Helper()
	src := []byte("package p\n")
	for i := range n {
		src = fmt.Appendf(src, "func %s m%d() {}\n", receiver, i)
	}
	f, err := Parse(token.NewFileSet(), path, src)
	if err != nil {
		t.Fatal(err)
	}
	return f
}
