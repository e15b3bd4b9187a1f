package tidy

import (
	"slices"
	"strings"
)

// rule says what the packages under a folder may import beside the standard
// library and lockstep/internal.
type rule struct {
	dir   string
	own   []string // folders of this module with all below them; "x/." is package x alone
	other []string // module path prefixes
}

// messagingTypes are the generated types of RocketMQ's gRPC protocol, without its client.
var messagingTypes = []string{"github.com/apache/rocketmq-clients/golang/v5/protocol/v2", "google.golang.org/protobuf"}

// importRules is the table of DESIGN section 2, longest folder first. The first
// rule whose folder holds the package decides. Machines do not know each other, nor do
// the simulator and its network know any of them.
var importRules = []rule{
	{"internal/plaintext", nil, []string{"golang.org/x/text"}},
	{"internal/rocketmq", nil, []string{"github.com/tailscale/hujson"}},
	{"internal", nil, nil},
	{"storage/internal/verdict", nil, nil},
	{"storage", []string{"storage"}, []string{"github.com/cockroachdb/pebble", "golang.org/x/sys", "go.etcd.io/raft", "google.golang.org/protobuf"}},
	{"node/wire/compression", nil, []string{"github.com/klauspost/compress", "github.com/pierrec/lz4"}},
	{"node/wire", []string{"node/wire"}, nil},
	{"node/broker/internal/dledger", []string{"node/.", "node/internal", "node/wire", "node/broker/internal", "storage"}, []string{"go.etcd.io/raft"}},
	{"node/broker/internal/expiry", []string{"node/.", "node/wire", "node/broker/internal/config", "node/broker/internal/recovery", "storage/."}, nil},
	{"node/proxy", []string{"node/.", "node/internal/chain", "node/internal/groupstart", "node/internal/relay", "node/internal/unseen", "node/proxy/internal", "node/wire", "storage"}, messagingTypes},
	{"node/broker", []string{"node/.", "node/internal/chain", "node/internal/groupstart", "node/internal/pause", "node/internal/relay", "node/internal/suspicion", "node/internal/syncset", "node/internal/unseen", "node/wire", "node/broker/internal", "storage"}, nil},
	{"node/controller", []string{"node/.", "node/internal", "node/wire", "node/controller/internal", "storage"}, []string{"go.etcd.io/raft", "google.golang.org/protobuf"}},
	{"node/daemonconf", []string{"node/broker", "node/controller", "node/namesrv", "node/proxy", "node/wire/acl", "node/wire", "storage"}, nil},
	{"node/internal/relay", []string{"node/.", "node/internal/chain", "node/internal/pause", "node/internal/unseen", "node/wire", "storage"}, nil},
	{"node/internal/raftnode", []string{"node/.", "node/wire", "storage"}, []string{"go.etcd.io/raft", "google.golang.org/protobuf"}},
	{"node/host", []string{"node", "storage"}, []string{"google.golang.org/grpc", "google.golang.org/protobuf", "github.com/prometheus", "golang.org/x/sys"}},
	{"node", []string{"node/.", "node/wire", "storage"}, nil},
	{"netsim", []string{"netsim", "node/.", "node/wire"}, nil},
	{"sim/simtest/raftkv", []string{"sim/simtest", "storage/vfs"}, []string{"go.etcd.io/raft", "google.golang.org/protobuf", "github.com/anishathalye/porcupine"}},
	{"sim/simtest/etcdraft", []string{"sim/simtest", "storage/vfs"}, []string{"go.etcd.io/raft", "google.golang.org/protobuf"}},
	{"sim/simtest/kv", []string{"sim/simtest/."}, []string{"github.com/anishathalye/porcupine"}},
	{"sim/simtest", []string{"sim/.", "sim/testbed", "checker", "node/.", "node/wire", "storage"}, []string{"github.com/anishathalye/porcupine"}},
	{"sim/testbed", []string{"sim/.", "sim/testbed", "checker"}, nil},
	{"sim", []string{"sim", "netsim", "node/.", "node/wire", "storage"}, nil},
	{"checker", []string{"checker"}, []string{"github.com/anishathalye/porcupine"}},
	{"scenarios/internal/drillfile", []string{"scenarios", "sim", "checker", "node"}, []string{"go.yaml.in/yaml"}},
	{"scenarios", []string{"scenarios", "sim", "netsim", "checker", "node", "storage"}, messagingTypes},
	{"chaos/bench", []string{"chaos", "scenarios", "sim", "checker", "node", "storage"}, []string{"golang.org/x/sys"}},
	{"chaos/compose", nil, []string{"go.yaml.in/yaml"}},
	{"chaos/deployed", nil, []string{"go.yaml.in/yaml"}},
	{"chaos/live", []string{"chaos", "scenarios", "sim", "checker", "node", "storage"}, nil},
	{"chaos", []string{"chaos", "scenarios", "checker", "node", "storage"}, []string{"github.com/hanwen/go-fuse", "golang.org/x/sys"}},
	{"docs", nil, nil},
	{"cmd", []string{""}, []string{""}},
}

// CheckImports reports imports that the folder table does not allow. Tests may
// also use the test libraries and any package of the module below cmd.
func CheckImports(f *File) []Problem {
	i := slices.IndexFunc(importRules, func(r rule) bool { return under(f.Dir(), r.dir) })
	if i < 0 {
		return []Problem{{f.Path + ":1", "imports", "no rule for this folder"}}
	}
	r := importRules[i]
	var out []Problem
	for _, im := range f.AST.Imports {
		path := strings.Trim(im.Path.Value, `"`)
		if !allowed(r, f, path) {
			out = append(out, f.problem(im.Pos(), "imports", "%s may not import %s", r.dir, path))
		}
	}
	return out
}

// testLibraries may be imported by tests everywhere. etcd-raft is among them
// because the simulator's tests show that its randomness is the world's.
var testLibraries = []string{"pgregory.net/rapid", "github.com/google/go-cmp/cmp", "go.etcd.io/raft/v3"}

func allowed(r rule, f *File, path string) bool {
	own, isOwn := strings.CutPrefix(path, "lockstep/")
	switch {
	case isOwn && under(own, "internal"):
		return true
	case isOwn && under(own, "node/host") && !under(f.Dir(), "node/host") && !under(f.Dir(), "chaos") && !under(f.Dir(), "cmd"):
		return false
	case isOwn:
		return f.Test() && !under(own, "cmd") || slices.ContainsFunc(r.own, func(d string) bool { return under(own, d) || own+"/." == d })
	case !strings.Contains(strings.Split(path, "/")[0], "."):
		return true // standard library
	case f.Test() && slices.ContainsFunc(testLibraries, func(m string) bool { return under(path, m) }):
		return true
	}
	return slices.ContainsFunc(r.other, func(m string) bool { return under(path, m) })
}

// under reports whether path is dir or inside it; dir "" holds everything.
func under(path, dir string) bool {
	return dir == "" || path == dir || strings.HasPrefix(path, dir+"/")
}
