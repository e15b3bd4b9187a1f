package launcher

import (
	"strings"
	"testing"
)

func TestAddingProxiesKeepsOtherPorts(t *testing.T) {
	dir := t.TempDir()
	old, err := OpenPlan(dir, Shape{Groups: 2}, 0)
	if err != nil {
		t.Fatal(err)
	}
	for _, flag := range []int{2, 0} {
		p, err := OpenPlan(dir, Shape{Topology: Topology{Proxies: flag}}, 0)
		if err != nil || len(p.Nodes) != len(old.Nodes)+2 {
			t.Fatalf("--proxies %d: %+v, %v", flag, p, err)
		}
		for i, n := range old.Nodes {
			if *p.Nodes[i] != *n {
				t.Errorf("%+v became %+v", n, p.Nodes[i])
			}
		}
		first := p.Nodes[len(old.Nodes)]
		if first.Name != "proxy-0" || p.ClientAddrs()[0] != join(Host, first.Port) || !strings.Contains(p.ConfText(first), "proxyGroups=broker-a;broker-b\n") {
			t.Errorf("%+v: %s", first, p.ConfText(first))
		}
	}
}
