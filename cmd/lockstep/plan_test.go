package main

import (
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"lockstep/node/host/launcher"
)

// occupy listens on a port until the test ends or release is called.
func occupy(t *testing.T, port int) (release func()) {
	t.Helper()
	ln, err := net.Listen("tcp", join(launcher.Host, port))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { ln.Close() }) // released already, in some tests
	return func() { ln.Close() }
}

// TestUpRefusesTakenPorts: a port that somebody listens on is named before any
// process starts, and the directory keeps nothing of the attempt.
func TestUpRefusesTakenPorts(t *testing.T) {
	small := launcher.Shape{Groups: 1, Replicas: 1, Controllers: 1, Namesrvs: 1}
	base := ports(t, launcher.NewPlan(small, 1).Ports())
	nodes := launcher.NewPlan(small, base).Nodes
	for what, port := range map[string]int{
		"listenPort of namesrv-0": nodes[0].Port, "raft port of controller-n0": nodes[1].Second, "haListenPort of broker-a-0": nodes[2].Second, "adminPort of broker-a-0": nodes[2].Admin,
	} {
		dir := t.TempDir()
		release := occupy(t, port)
		r := command(t, "up", "--data", dir, "--replicas", "1", "--controllers", "1", "--port-base", fmt.Sprint(base))
		for _, w := range []string{"the " + what + " is taken", join(launcher.Host, port), "--port-base", "--data"} {
			if r.code != 64 || !strings.Contains(r.stderr, w) {
				t.Errorf("%s: code %d, want 64 with %q\n%s", what, r.code, w, r.stderr)
			}
		}
		if strings.Contains(r.stdout, "ready") || strings.Count(r.stderr, "is taken") != 1 {
			t.Errorf("%s: %s%s", what, r.stdout, r.stderr)
		}
		if _, err := os.Stat(filepath.Join(dir, launcher.PlanFile)); !errors.Is(err, fs.ErrNotExist) {
			t.Errorf("%s: the refused start left a plan (%v)", what, err)
		}
		release()
	}
}

// TestNumbersComeFromTheDirectory: a cluster is started again without its numbers; one
// that is given has to be the cluster's.
func TestNumbersComeFromTheDirectory(t *testing.T) {
	dir := t.TempDir()
	first, err := launcher.OpenPlan(dir, launcher.Shape{Groups: 2, Replicas: 1}, 0)
	if want := (launcher.Shape{Groups: 2, Replicas: 1, Controllers: 3, Namesrvs: 1}); err != nil || first.Shape != want {
		t.Fatalf("%+v, error %v; want %+v", first, err, want)
	}
	for _, s := range []launcher.Shape{{}, {Groups: 2}} {
		if again, err := launcher.OpenPlan(dir, s, 0); err != nil || again.Shape != first.Shape {
			t.Errorf("given %+v: %+v, error %v", s, again, err)
		}
	}
	if _, err := launcher.OpenPlan(dir, launcher.Shape{Groups: 1}, 0); err == nil || !strings.Contains(err.Error(), "2 groups of 1 replicas, 3 controllers") {
		t.Errorf("another number of groups: error %v", err)
	}
}

// TestPortsArePinnedOnceReady: until its cluster has taken writes a directory takes
// other ports, with configuration files that follow; afterwards it keeps them.
func TestPortsArePinnedOnceReady(t *testing.T) {
	small := launcher.Shape{Groups: 1, Replicas: 1, Controllers: 1, Namesrvs: 1}
	dir := t.TempDir()
	open := func(base int) (*launcher.Plan, error) {
		p, err := launcher.OpenPlan(dir, small, base)
		if err == nil {
			err = p.WriteConfs()
		}
		return p, err
	}
	n := launcher.NewPlan(small, 1).Ports()
	block := ports(t, 2*n)
	first, err := open(block)
	if err != nil || first.Nodes[0].Port != block {
		t.Fatalf("%+v, error %v", first, err)
	}
	second, err := open(block + n)
	if err != nil || second.Nodes[0].Port != block+n {
		t.Fatalf("another --port-base before the cluster was ready: %+v, error %v", second, err)
	}
	text, err := os.ReadFile(second.ConfPath(second.Nodes[0]))
	if err != nil || string(text) != second.ConfText(second.Nodes[0]) {
		t.Errorf("the configuration has other ports than the plan (error %v):\n%s", err, text)
	}
	release := occupy(t, block+n)
	third, err := open(0)
	if err != nil || third.Nodes[0].Port == block+n {
		t.Fatalf("taken ports are not replaced: %+v, error %v", third, err)
	}
	release()
	if err := third.Pin(); err != nil {
		t.Fatal(err)
	}
	if _, err := open(block); err == nil || !strings.Contains(err.Error(), "leave --port-base away") {
		t.Errorf("pinned ports changed: %v", err)
	}
	occupy(t, third.Nodes[2].Admin)
	if _, err := open(0); err == nil || !strings.Contains(err.Error(), "adminPort of broker-a-0 is taken") || !strings.Contains(err.Error(), "stop what listens there") {
		t.Errorf("a pinned port that is taken: %v", err)
	}
}
