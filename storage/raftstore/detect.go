package raftstore

import (
	"fmt"
	"slices"
	"strings"

	pebblevfs "github.com/cockroachdb/pebble/v2/vfs"
)

// Detect names the store for a directory of the operating system: the one that wrote it,
// or Pebble for a new one.
func Detect(dir string) string {
	names, _ := pebblevfs.Default.List(dir) // opening the store reports the error
	if slices.ContainsFunc(names, ofFileStore) && !slices.ContainsFunc(names, ofPebble) {
		return StoreFile
	}
	return StorePebble
}

func ofFileStore(name string) bool {
	return name == "identity" || name == "snapshot" || name == "lock" || strings.HasPrefix(name, "log-")
}

func ofPebble(name string) bool {
	return name == "LOCK" || name == watermarkName || strings.HasPrefix(name, "MANIFEST-") || strings.HasPrefix(name, "marker.")
}

// refuseForeign keeps Pebble from creating a database among other files, such as a Java controller's.
func refuseForeign(files pebblevfs.FS, dir string) error {
	names, _ := files.List(dir) // opening the store reports the error
	names = slices.DeleteFunc(names, func(name string) bool { return name == "lost+found" || name == asideDir || name[0] == '.' })
	if len(names) == 0 || slices.ContainsFunc(names, ofPebble) {
		return nil
	}
	return fmt.Errorf("controller store %s holds %q, which this store did not write: choose an empty directory (a Java controller's directory cannot be opened)", dir, slices.Min(names))
}
