package main

import (
	"log/slog"
	"runtime/debug"
	"testing"

	"github.com/KimMachineGun/automemlimit/memlimit"
)

func TestHeapIsLimitedByTheControlGroup(t *testing.T) {
	const given, group = 3 << 40, 10 << 40
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(-1))
	before := memoryLimit()
	for variable, want := range map[string]int64{"": group / 10 * 9, "3TiB": given} {
		t.Setenv("GOMEMLIMIT", variable)
		debug.SetMemoryLimit(given)
		limitHeap(slog.New(slog.DiscardHandler), memlimit.Limit(group))
		if got := debug.SetMemoryLimit(-1); got != want {
			t.Errorf("GOMEMLIMIT=%s: limit = %d, want %d", variable, got, want)
		}
	}
	if got := memoryLimit(); got != before {
		t.Errorf("the process's limit = %d, want %d as before", got, before)
	}
}
