package main

import (
	"io/fs"
	"log/slog"
	"os"
	"path"
	"slices"
	"strings"
)

// warnOfCase logs a file system on which two topics can share a folder, and returns that warning for doctor.
func (p storePaths) warnOfCase(log *slog.Logger) []string {
	if !ignoresCase(os.DirFS(p.root)) {
		return nil
	}
	const warning = "the store's file system ignores case, so topics or consumer groups whose names differ only in case share queue files: " +
		"avoid such names, or move the store to a case-sensitive volume"
	log.Warn(warning, "store", p.root)
	return []string{warning}
}

// ignoresCase looks an existing name up in upper case, and so writes nothing. The queues come first,
// because they may have a volume of their own. A new store has none yet.
func ignoresCase(store fs.FS) bool {
	for _, dir := range []string{queuesDir, "."} {
		entries, _ := fs.ReadDir(store, dir) // what cannot be listed shows nothing
		for _, e := range entries {
			upper := strings.ToUpper(e.Name())
			if upper == e.Name() {
				continue
			}
			listed := slices.ContainsFunc(entries, func(other fs.DirEntry) bool { return other.Name() == upper })
			_, err := fs.Stat(store, path.Join(dir, upper))
			return err == nil && !listed
		}
	}
	return false
}
