package main

import (
	"log/slog"
	"math"
	"runtime/debug"
	"sync"

	"github.com/KimMachineGun/automemlimit/memlimit"
)

// memoryLimit is the lower of GOMEMLIMIT and the control group's limit, in bytes. Without either it is the largest number.
var memoryLimit = sync.OnceValue(func() int64 {
	limit := debug.SetMemoryLimit(-1)
	if group, err := memlimit.FromCgroup(); err == nil && group < math.MaxInt64 {
		limit = min(limit, int64(group))
	}
	return limit
})

// limitHeap sets Go's memory limit to nine tenths of the control group's, unless GOMEMLIMIT is given.
// The collector would otherwise let the heap double, and the kernel would kill the process.
func limitHeap(log *slog.Logger, groupLimit memlimit.Provider) {
	memoryLimit() // it must not take the new limit for the operator's
	if _, err := memlimit.Set(memlimit.WithProvider(groupLimit)); err != nil {
		log.Debug("the memory limit stays as it is", "error", err)
	}
}
