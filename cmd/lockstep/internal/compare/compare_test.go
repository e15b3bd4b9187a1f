package compare

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"lockstep/cmd/lockstep/internal/remoting"
	"lockstep/node/wire"
	"lockstep/node/wire/acl"
)

func newState(name string) *State {
	app := &User{UserInfo: wire.UserInfo{Username: "app"}, Digest: "1", Rules: map[RuleKey][]wire.PolicyEntry{}}
	s := &State{
		Name:     name,
		Settings: map[string]string{keyAutoCreateGroups: "true", "fileReservedTime": "72", "maxClients": "9", "brokerPermission": "6"},
		Topics:   map[string]wire.TopicConfig{"T": {Perm: readWrite}, "%RETRY%g": {Perm: readWrite}},
		Groups:   map[string]wire.SubscriptionGroupConfig{},
		Accounts: Accounts{Users: map[string]*User{"app": app}, KeepsRules: true, Protection: acl.ChecksRules},
	}
	s.rule("Topic:T", "Allow", "Pub", "Sub")
	return s
}

func (s *State) rule(resource, decision string, actions ...string) {
	s.Users["app"].Rules[RuleKey{customPolicy, resource}] = []wire.PolicyEntry{{Resource: resource, Decision: decision, Actions: actions}}
}

func (s *State) override(key, value string) {
	s.Settings[key] = value
	s.Settings["runtimeOverrides"] += " " + key + "=" + value
}

func TestWhatMayDiffer(t *testing.T) {
	typed := func(kind string) wire.TopicConfig {
		return wire.TopicConfig{Perm: readWrite, Attributes: map[string]string{TypeAttribute: kind}}
	}
	fifo := wire.NewSubscriptionGroup("g")
	fifo.ConsumeMessageOrderly = true
	// An exclamation mark stands for a harmful difference.
	for i, c := range []struct {
		want   string
		change func(*State)
	}{
		{"", func(s *State) { s.Topics["T"] = wire.TopicConfig{Perm: readWrite, WriteQueueNums: 9} }},
		{"", func(s *State) {
			s.Topics["T"], s.Topics["U"], s.Topics["%RETRY%g"] = typed("NORMAL"), typed("FIFO"), typed("FIFO")
		}},
		{"topic:T!", func(s *State) { s.Topics["T"] = typed("FIFO") }},
		{"topic:T", func(s *State) { s.Topics["T"] = wire.TopicConfig{Perm: wire.PermRead} }},
		{"topic:T!", func(s *State) { s.Topics["T"] = wire.TopicConfig{Perm: wire.PermWrite} }},
		{"topic:T!", func(s *State) { s.Topics["T"] = wire.TopicConfig{ReadQueueNums: 1} }},
		{"", func(s *State) { s.Groups["g"], s.Groups["TOOLS_CONSUMER"] = wire.NewSubscriptionGroup("g"), fifo }},
		{"group:g!", func(s *State) { s.Groups["g"] = fifo }},
		{"", func(s *State) { s.Modes = map[string]map[string]wire.RequestMode{"T": {"g": {Mode: "PULL"}}} }},
		{"mode:g!", func(s *State) { s.Modes = map[string]map[string]wire.RequestMode{"T": {"g": {Mode: "POP"}}} }},
		{"", func(s *State) { s.Settings["maxClients"], s.Settings["fileReservedTime"] = "1", "" }},
		{"setting:maxClients", func(s *State) { s.override("maxClients", "1") }},
		{"setting:fileReservedTime!", func(s *State) { s.Settings["fileReservedTime"] = "1" }},
		{"setting:aclEnable!", func(s *State) { s.Protection = acl.ChecksSignatures }},
		{"setting:aclEnable!", func(s *State) { s.Accounts = Accounts{Denial: errors.New("denied")} }},
		{"user:app!", func(s *State) { clear(s.Users) }},
		{"user:app!", func(s *State) { s.Users["app"].Digest = "2" }},
		{"user:app!", func(s *State) { s.Users["app"].UserStatus = "disable" }},
		{"user:app!", func(s *State) { s.Users["app"].UserType = "Super" }},
		{"", func(s *State) { s.Users["app"].Digest = "" }},
		{"", func(s *State) { s.rule("Topic:T", "allow", "SUB", "Pub") }},
		{"rules:app!", func(s *State) { s.rule("Topic:T", "Allow", "Sub") }},
		{"rules:app!", func(s *State) { s.rule("Topic:U", "Allow", "Sub") }},
		{"rules:app", func(s *State) {
			s.Topics["U"] = typed("")
			s.rule("Topic:U", "Allow", "Sub")
		}},
	} {
		a, b := newState("a"), newState("b")
		c.change(b)
		for _, list := range [][]Difference{Groups(a, b), Groups(b, a)} {
			var got strings.Builder
			for _, d := range list {
				got.WriteString(d.ID() + map[bool]string{true: "!"}[d.Harmful])
			}
			if got.String() != c.want {
				t.Errorf("case %d: got %v, want %q", i, list, c.want)
			}
		}
	}
}

func TestSyncDeletesOnlyRulesAndWidensNoRightInBetween(t *testing.T) {
	for decision, want := range map[string][]string{"Allow": {"put", "Topic:*", "Group:x"}, "Deny": {"Topic:*", "put", "Group:x"}} {
		from, to := newState("a"), newState("b")
		from.override("brokerPermission", "4")
		to.Topics["Own"], to.Groups["own"], to.Users["other"] = wire.TopicConfig{}, wire.SubscriptionGroupConfig{}, &User{}
		to.rule("Topic:Own", "Allow", "Pub")
		to.rule("Group:own", "Allow", "Sub")
		to.rule("Topic:*", "Allow", "All")
		to.rule("Group:x", "Deny", "Sub")
		to.rule("Topic:T", decision, "Delete")
		plan := PlanSync(from, to, nil)
		var got []string
		for _, request := range plan.Requests {
			resource, _ := request.Head.Ext.Get("resource")
			got = append(got, map[int32]string{wire.ReqCreateACL: "put", wire.ReqDeleteACL: resource}[request.Head.Code])
		}
		if !slices.Equal(got, want) || len(plan.Manual) != 4 {
			t.Errorf("%s: got %q and %v, want %q", decision, got, plan.Manual, want)
		}
		accepted := PlanSync(from, to, Accepted{"rules:a*"})
		from.Users["app"].FromFile = true
		if len(accepted.Requests)+len(PlanSync(from, to, nil).Requests) > 0 {
			t.Error("rules were changed that are accepted, or come from a file")
		}
	}
}

func TestSyncSaysWhenItCutsTheRetention(t *testing.T) {
	for _, c := range []struct {
		from, to string
		slave    time.Duration
		want     string
	}{
		{"24", "72", 0, "from 72 hours, and messages older than 24 hours"},
		{"30m0s", "72", 0, "older than 30 minutes"},
		{"1", "1h30m0s", 0, "from 90 minutes, and messages older than 1 hour "},
		{"1.5s", "45s", 0, "from 45 seconds, and messages older than 1.5s"},
		{"100", "72", 720 * time.Hour, "from 720 hours, and messages older than 100 hours"},
		{"2", "30m0s", 0, ""},
		{"72h30m0s", "72", 0, ""},
	} {
		from, to := newState("a"), newState("b")
		from.override(keyRetention, c.from)
		to.override(keyRetention, c.to)
		risk := PlanSync(from, to, nil).Risk([]time.Duration{c.slave})
		if !strings.Contains(risk, c.want) || strings.Contains(risk, "are deleted") != (c.want != "") {
			t.Errorf("%+v: %s", c, risk)
		}
	}
}

func TestWhichDenialsAGroupLacks(t *testing.T) {
	deny := func(resource string, actions ...string) func(*State) {
		return func(s *State) { s.rule(resource, "Deny", actions...) }
	}
	nothing := func(*State) {}
	for i, c := range []struct {
		from, to func(*State)
		lacks    bool
	}{
		{deny("Topic:Pay", "Sub"), nothing, true},
		{deny("Topic:P*", "Sub"), nothing, true},
		{deny("*", "Sub"), nothing, true},
		{deny("Topic:Other", "Sub"), nothing, false},
		{deny("Group:Pay", "Sub"), nothing, false},
		{nothing, deny("Topic:Pay", "Sub"), false},
		{deny("Topic:Pay", "Sub"), deny("Topic:Pay", "All"), false},
		{deny("Topic:Pay", "All"), deny("Topic:Pay", "Sub"), true},
		{deny("Topic:Pay", "Sub"), func(s *State) { s.rule("Topic:Pay", "Allow", "Sub") }, true},
		{deny("Topic:Pay", "Sub"), func(s *State) { clear(s.Users) }, false},
		{deny("Topic:Pay", "Sub"), func(s *State) { s.Accounts = Accounts{Protection: acl.ChecksNothing} }, true},
		{deny("Topic:Pay", "Sub"), func(s *State) {
			s.rule("Topic:Pay", "Deny", "Sub")
			s.Users["app"].Rules[RuleKey{customPolicy, "Topic:Pay"}][0].SourceIPs = []string{"10.0.0.0/8"}
		}, true},
	} {
		from, to := newState("a"), newState("b")
		c.from(from)
		c.to(to)
		if list := LacksDenials(from, to, "Pay"); (len(list) > 0) != c.lacks {
			t.Errorf("case %d: %v", i, list)
		}
	}
}

func TestModesThatDoNotFitOneAnswerAreLeftOut(t *testing.T) {
	large, err := Read("b", func(request wire.Frame) (wire.Frame, error) {
		if request.Head.Code == wire.ReqGetAllMessageRequestMode {
			return wire.Frame{}, &remoting.ResponseError{Code: wire.CodeSystemError, Remark: "too large"}
		}
		return wire.Frame{Body: []byte(`{"topicConfigTable":{"T":{}}}`)}, nil
	}, "")
	if err != nil {
		t.Fatal(err)
	}
	a := newState("a")
	a.Modes = map[string]map[string]wire.RequestMode{"T": {"g": {Mode: "POP"}}}
	if !large.HasTopic("T") || len(Modes(a, large)) > 0 || len(large.Unseen()) != 1 {
		t.Errorf("differences %v, unseen %v", Modes(a, large), large.Unseen())
	}
}
