package namesrv

import (
	"slices"
	"strings"
	"testing"

	"lockstep/node/wire"
)

func TestARestartedNameServerKnowsItsBrokers(t *testing.T) {
	s := startSaving(t, files{})
	s.join(2, "a", "1")
	if got := s.n.Members(); !slices.Contains(got, "a:1") {
		t.Errorf("members = %q, want a:1 among them", got)
	}
	store := strings.Repeat("1", 32)
	for _, lookup := range []wire.Frame{wire.NewRequest(wire.ReqGetClusterInfo, 1, nil, nil), wire.NewRequest(wire.ReqGetRoute, 1, wire.RouteRequest{Topic: "a"}, nil)} {
		if answer := s.serve(1, lookup); strings.Contains(string(answer.Body), store) {
			t.Errorf("request %d shows the store's id", lookup.Head.Code)
		}
	}
	s = startSaving(t, s.file)
	for _, c := range []struct {
		group, store string
		want         bool
	}{{"a", store, true}, {"a", strings.Repeat("2", 32), false}, {"a", "", false}, {"b", store, false}} {
		h, body := broker{group: c.group, addr: "elsewhere:1", store: c.store, boot: 2}.request()
		f := wire.NewRequest(wire.ReqRegisterBroker, 1, h, body)
		if got := s.n.FromMember(&f); got != c.want {
			t.Errorf("group %s with store %q is a member: %v, want %v", c.group, c.store, got, c.want)
		}
	}
}
