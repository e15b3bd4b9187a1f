package main

import (
	"fmt"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"lockstep/node/host/launcher"
)

func wantCommand(t *testing.T, code int, text string, args ...string) {
	t.Helper()
	if r := command(t, args...); r.code != code || !strings.Contains(r.stdout+r.stderr, text) {
		t.Fatalf("%v: code %d, want %d and %q in\n%s%s", args, r.code, code, text, r.stdout, r.stderr)
	}
}

func sendBody(t *testing.T, namesrv int) {
	t.Helper()
	wantCommand(t, 0, "", "send", "-n", join(launcher.Host, namesrv), "-t", "T", "the body")
}

func consumeBody(t *testing.T, namesrv int) {
	t.Helper()
	wantCommand(t, 0, "the body", "consume", "-n", join(launcher.Host, namesrv), "-t", "T", "--count", "1")
}

// Each topology takes a message, and has it after a restart without the flags.
func TestUpTopologies(t *testing.T) {
	t.Parallel()
	for flags, processes := range map[string]int{
		"--embedded-controller --replicas 1 --learners 1": 5,
		"--mode classic --replicas 2 --learners 1":        4,
		"--mode dledger": 4,
	} {
		t.Run(flags, func(t *testing.T) {
			t.Parallel()
			base := ports(t, 24)
			up := []string{"up", "--data", t.TempDir(), "--port-base", strconv.Itoa(base)}
			for _, use := range []func(*testing.T, int){sendBody, consumeBody} {
				d := launch(t, append(up, strings.Fields(flags)...)...)
				d.says(fmt.Sprintf("starting %d processes", processes))
				d.says("master of broker-a: broker-a/")
				use(t, base)
				if r := command(t, "status", "-n", join(launcher.Host, base)); r.code != 0 || !strings.Contains(r.stdout, ": master, log ends at") {
					t.Errorf("status without controllers: %+v", r)
				}
				d.signal(syscall.SIGTERM)
				d.ends(0)
				flags = ""
			}
			wantCommand(t, 64, "holds a cluster with --mode", append(up, "--learners", "2")...)
		})
	}
}

func TestUpRefusesImpossibleTopologies(t *testing.T) {
	for flags, want := range map[string]string{
		"--mode raft":                                        "write classic, dledger or controller",
		"--mode classic --controllers 3":                     "classic mode has none",
		"--mode classic --embedded-controller":               "has no controllers",
		"--mode dledger --learners 1":                        "every member",
		"--learners -1":                                      "0 to 9",
		"--embedded-controller --controllers 3 --namesrvs 2": "as many --namesrvs",
	} {
		wantCommand(t, 64, want, append([]string{"up", "--data", t.TempDir()}, strings.Fields(flags)...)...)
	}
}

func TestEmptyControllersWaitForTheFlag(t *testing.T) {
	p, err := launcher.OpenPlan(t.TempDir(), launcher.Shape{}, 0)
	if err != nil {
		t.Fatal(err)
	}
	start := func(n *launcher.Node, flags ...string) *daemonProcess {
		return launch(t, append([]string{"controller", "-c", write(t, strings.ReplaceAll(p.ConfText(n), "initialiseControllers=true", ""))}, flags...)...)
	}
	start(p.Nodes[2]).says("--initialise")
	start(p.Nodes[3])
	start(p.Nodes[1], "--initialise")
	until(t, "the group forms", func() bool {
		code, _ := probe(p.Nodes[2].Admin, "/readyz")
		return code == 200
	})
}
