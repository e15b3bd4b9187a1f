package main

import (
	"strconv"
	"testing"
)

func TestBenchReadsWhatItSent(t *testing.T) {
	base := ports(t, 3)
	d := launch(t, "standalone", "--grpc-port", "-1", "--data", t.TempDir(), "--namesrv-port", strconv.Itoa(base), "--broker-port", strconv.Itoa(base+1),
		"--set", "adminPort=-1", "--set", "mappedFileSizeCommitLog=1048576")
	d.says("ready: name server at 127.0.0.1:")
	at := "--namesrv=127.0.0.1:" + strconv.Itoa(base)
	wantCommand(t, 1, "writes a backlog", "bench", "read", at)
	wantCommand(t, 0, "300 messages", "bench", "send", at, "--count", "300")
	wantCommand(t, 0, "50 messages", "bench", "latency", at, "--count", "50")
	wantCommand(t, 0, "100 messages", "bench", "send", at, "--count", "100", "--batch", "8", "--inflight", "4", "--producers", "2")
	wantCommand(t, 0, "20 messages", "bench", "latency", at, "--count", "20", "--batch", "8")
	wantCommand(t, 64, "--inflight needs --rate 0", "bench", "latency", at, "--inflight", "2")
	wantCommand(t, 0, `"messages":470,`, "bench", "read", at, "--json")
	wantCommand(t, 64, "use 1 to 20000", "bench", "send", at, "--producers", "0")
}
