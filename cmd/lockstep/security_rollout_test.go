package main

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"lockstep/internal/sample"
	"lockstep/node/host/launcher"
)

// The steps of docs/operate/security.md. A send needs both brokers, so it proves replication between
// a node that has taken a step and one that has not.
func TestSecurityRollsOut(t *testing.T) {
	sample.LeaveToCI(t)
	t.Parallel()
	p, err := launcher.OpenPlan(t.TempDir(), launcher.Shape{Replicas: 2, Topology: launcher.Topology{Embedded: true}}, 0)
	noError(t, err)
	secrets := p.Secrets()
	noError(t, secrets.Provide("node"))
	running, tool := map[string]*daemonProcess{}, []string{"-t", "T", "-n", strings.Join(p.Addrs("namesrv", false), ";"), "--timeout", "50s"}
	var lines []string
	start := func(n *launcher.Node) {
		running[n.Name] = launch(t, n.Kind, "--allow-unknown", "-c", write(t, slices.Concat([]string{p.ConfText(n), "needWaitForService=false"}, shortTimers, lines)...))
	}
	sent := 0
	send := func() {
		sent++
		until(t, "a send succeeds", func() bool { return command(t, append([]string{"send", "body"}, tool...)...).code == 0 })
	}
	for _, n := range p.Nodes {
		start(n)
	}
	send()
	for _, step := range [][]string{
		{"tls.server.certPath=" + secrets.Of("node").Cert(), "tls.server.keyPath=" + secrets.Of("node").Key(), "tls.server.trustCertPath=" + secrets.CA().Cert()},
		{"tls.enable=true"},
		{"nodeAuthenticationEnabled=true", "aclFile=" + secrets.Accounts(), "aclEnable=false"},
		{"aclEnable=true"},
		{"tls.server.mode=enforcing"},
	} {
		if lines = append(lines, step...); step[0] == "aclEnable=true" {
			tool = append(tool, "--credentials", secrets.Credentials())
		}
		for _, i := range []int{3, 0, 1, 2, 4} { // one broker before the name servers and controllers, one after
			n := p.Nodes[i]
			running[n.Name].signal(syscall.SIGTERM)
			running[n.Name].ends(0)
			start(n)
			until(t, n.Name+" is ready with "+step[0], func() bool { return launcher.Probe(t.Context(), cmp.Or(n.Controller, n).Admin, "/readyz") == "" })
			if i >= 2 {
				send()
			}
		}
	}
	wantCommand(t, 0, "body", append([]string{"consume", "--count", strconv.Itoa(sent)}, tool...)...)
}
