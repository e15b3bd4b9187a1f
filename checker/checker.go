package checker

import (
	"fmt"
	"maps"
	"slices"
)

// Finding is one broken promise.
type Finding struct {
	Judge string // "ledger", "queue", "register", "invariant", "activity", "liveness"
	Name  string // stable name of the kind of breach, for shrinking and tables
	Text  string
	At    int64 // nanoseconds of world time; 0 when it has no instant
	// Miss is set for a bound on speed that a heuristic meets only mostly. Any other finding is a violation.
	Miss bool
}

// String prints the finding on one line.
func (f Finding) String() string {
	return fmt.Sprintf("%s/%s at %.3fs: %s", f.Judge, f.Name, float64(f.At)/1e9, f.Text)
}

func finding(judge, name string, at int64, format string, args ...any) Finding {
	return Finding{Judge: judge, Name: name, Text: fmt.Sprintf(format, args...), At: at}
}

// sortedKeys returns the keys of m in ascending order.
func sortedKeys[K ~string, V any](m map[K]V) []K {
	return slices.Sorted(maps.Keys(m))
}
