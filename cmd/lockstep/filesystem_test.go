package main

import (
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"testing/fstest"

	"lockstep/node/host/launcher"
)

// foldingFS has lower-case names, and finds them in any case.
type foldingFS struct{ files fstest.MapFS }

func (f foldingFS) Open(name string) (fs.File, error) { return f.files.Open(strings.ToLower(name)) }

func TestFileSystemThatIgnoresCaseIsFound(t *testing.T) {
	for _, files := range []fstest.MapFS{{"lock": {}}, {"consumequeue/123/0": {}, "consumequeue/orders/0": {}}} {
		if ignoresCase(files) || !ignoresCase(foldingFS{files}) {
			t.Errorf("%v: a sensitive one gives %v, and a folding one %v", files, ignoresCase(files), ignoresCase(foldingFS{files}))
		}
	}
	if ignoresCase(fstest.MapFS{"consumequeue/ORDERS/0": {}, "consumequeue/orders/0": {}}) {
		t.Error("two topics pass for one")
	}
}

func loneBrokerFile(t *testing.T, root string, port int, more ...string) string {
	t.Helper()
	return write(t, append(more, "brokerName=b", "brokerIP1=127.0.0.1", "bindAddress=127.0.0.1", "namesrvAddr="+join(launcher.Host, port+2),
		"listenPort="+strconv.Itoa(port), "adminPort=-1", "listenOnVipPort=false", "mappedFileSizeCommitLog=1048576", "storePathRootDir="+root)...)
}

func TestRefusedStartNamesTheCause(t *testing.T) {
	port := ports(t, 3)
	refused := func(code int, want, file string) {
		t.Helper()
		if r := command(t, "broker", "-c", file); r.code != code || !strings.Contains(r.stderr, want) {
			t.Errorf("want code %d and %q, got %+v", code, want, r)
		}
	}
	for _, folder := range []string{"consumequeue", "config", "lockstep"} {
		root := t.TempDir()
		noError(t, os.Symlink(t.TempDir(), filepath.Join(root, folder)))
		refused(64, folder+" is a symbolic link", loneBrokerFile(t, root, port))
		wantCommand(t, 64, folder+" is a symbolic link", "store", "verify", root)
	}
	refused(64, "remove the line", loneBrokerFile(t, t.TempDir(), port, "fetchNamesrvAddrByAddressServer=true"))

	taken, err := net.Listen("tcp", join(launcher.Host, port))
	noError(t, err)
	refused(1, "as its adminPort", loneBrokerFile(t, t.TempDir(), port))
	noError(t, taken.Close())
}
