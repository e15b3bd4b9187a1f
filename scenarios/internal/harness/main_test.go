package harness

import (
	"os"
	"runtime/debug"
	"testing"
)

// TestMain trades memory for time, as "drill" does: worlds leave much garbage.
func TestMain(m *testing.M) {
	debug.SetGCPercent(800)
	os.Exit(m.Run())
}
