package program

import (
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"runtime/debug"
	"strings"
	"sync"
)

// Version names this build by its commit, and its tag if it has one. A build from modified sources, or one
// without version control data (go run), is told apart by a checksum of the executable.
func Version() string { return version() }

var version = sync.OnceValue(func() string {
	info, ok := debug.ReadBuildInfo()
	switch {
	case !ok || !strings.HasPrefix(info.Main.Version, "v"):
		return "devel." + checksum()
	case strings.HasSuffix(info.Main.Version, "+dirty"):
		return withCommit(info) + "." + checksum()
	}
	return withCommit(info)
})

// withCommit adds the commit to a version that is a plain tag.
func withCommit(info *debug.BuildInfo) string {
	for _, s := range info.Settings {
		if commit := fmt.Sprintf("%.12s", s.Value); s.Key == "vcs.revision" && !strings.Contains(info.Main.Version, commit) {
			return info.Main.Version + "+" + commit
		}
	}
	return info.Main.Version
}

func checksum() string {
	self, _ := os.Executable() // Open fails on the empty name
	f, err := os.Open(self)
	if err != nil {
		return "unknown"
	}
	defer func() { _ = f.Close() }()
	sum := crc32.NewIEEE()
	if _, err := io.Copy(sum, f); err != nil {
		return "unknown"
	}
	return fmt.Sprintf("%08x", sum.Sum32())
}
