package program

import (
	"runtime/debug"
	"testing"
)

func TestVersionNamesTheCommitOnce(t *testing.T) {
	for version, want := range map[string]string{
		"v1.2.0":                             "v1.2.0+0123456789ab",
		"v0.0.0-20260101000000-0123456789ab": "v0.0.0-20260101000000-0123456789ab",
	} {
		info := debug.BuildInfo{Main: debug.Module{Version: version},
			Settings: []debug.BuildSetting{{Key: "vcs", Value: "git"}, {Key: "vcs.revision", Value: "0123456789abcdef"}}}
		if got := withCommit(&info); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
