package program

import (
	"os"
	"regexp"
	"runtime/debug"
	"testing"
)

func TestVersionNamesTheReleaseAndTheBuild(t *testing.T) {
	commit := debug.BuildSetting{Key: "vcs.revision", Value: "0123456789abcdef"}
	for build, settings := range map[string][]debug.BuildSetting{
		"0123456789ab":           {commit, {Key: "vcs.modified", Value: "false"}},
		"0123456789ab.dirty.sum": {commit, {Key: "vcs.modified", Value: "true"}},
		"devel.sum":              nil,
	} {
		want := "v" + Release + "+" + build
		if got := versionOf(settings, func() string { return "sum" }); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestChangelogAndChartNameTheRelease(t *testing.T) {
	for _, place := range []struct{ file, pattern string }{
		{"CHANGELOG.md", `(?m)^## (\S+)`},
		{"deploy/helm/lockstep/Chart.yaml", `(?m)^version: (\S+)`},
		{"deploy/helm/lockstep/Chart.yaml", `(?m)^appVersion: (\S+)`},
	} {
		text, err := os.ReadFile("../../" + place.file)
		if err != nil {
			t.Fatal(err)
		}
		match := regexp.MustCompile(place.pattern).FindStringSubmatch(string(text))
		if match == nil || match[1] != Release {
			t.Errorf("%s has %q, and the release is %s", place.file, match, Release)
		}
	}
}
