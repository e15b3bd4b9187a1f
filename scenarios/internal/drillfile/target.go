package drillfile

import (
	"cmp"
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"lockstep/scenarios/internal/harness"
)

// target is a node, or a role as harness.Run.Resolve spells it.
type target struct {
	name    string
	written string // as the file spells it
	// The smallest topology that has it.
	groups, replicas, controllers, namesrvs, clients, zones, proxies int
	brokers                                                          int // of a group, its learners included
}

const (
	rest       = "@rest"
	subject    = "@subject"
	targetHelp = "write master, slave, slaves, brokers, leader, follower, followers, controllers, namesrvs, clients, zone/ROLE, rest, subject, or a node such as a1"
)

var (
	groupRole    = regexp.MustCompile(`^(master|slaves|brokers)(?:/([a-z]))?$`)
	slaveRole    = regexp.MustCompile(`^slave(?:/([a-z]))?(?:/(\d\d?))?$`)
	followerRole = regexp.MustCompile(`^follower(?:/(\d\d?))?$`)
	nodeName     = regexp.MustCompile(`^([abcnp][1-9]\d?|w[12]|proxy[1-9])$`)
)

// plainRoles have no group and no number. Each needs so many controllers.
var plainRoles = map[string]int{
	"leader": 1, "controllers": 1, "followers": 2, "namesrvs": 0, "clients": 0, "producers": 0, "watchers": 0, "rest": 0, "subject": 0,
}

// number reads digits that a pattern has matched; none are 0.
func number(digits string) int {
	n, _ := strconv.Atoi(digits)
	return n
}

func parseTarget(text string) (t target, ok bool) {
	text = strings.TrimPrefix(text, "@")
	if inner, isZone := strings.CutPrefix(text, "zone/"); isZone && !strings.Contains(inner, "zone/") {
		t, ok = parseTarget(inner)
		ok = ok && t.name != rest
		t.name, t.zones = "@zone/"+t.name, 1
		return t, ok
	}
	if m := groupRole.FindStringSubmatch(text); m != nil {
		group := cmp.Or(m[2], "a")
		t = target{name: "@" + m[1] + "/" + group, groups: int(group[0]-'a') + 1}
		if m[1] == "slaves" {
			t.replicas = 2
		}
		return t, true
	}
	if m := slaveRole.FindStringSubmatch(text); m != nil {
		group, k := cmp.Or(m[1], "a"), number(m[2])
		return target{name: fmt.Sprintf("@slave/%s/%d", group, k), groups: int(group[0]-'a') + 1, replicas: k + 2}, true
	}
	if m := followerRole.FindStringSubmatch(text); m != nil {
		return target{name: fmt.Sprintf("@follower/%d", number(m[1])), controllers: number(m[1]) + 2}, true
	}
	if nodeName.MatchString(text) {
		return nodeTarget(text), true
	}
	t.name = "@" + text
	t.controllers, ok = plainRoles[text]
	return t, ok
}

func nodeTarget(name string) target {
	if k, isProxy := strings.CutPrefix(name, "proxy"); isProxy {
		return target{name: name, proxies: number(k)}
	}
	t, n := target{name: name}, number(name[1:])
	switch name[0] {
	case 'a', 'b':
		t.groups, t.brokers = int(name[0]-'a')+1, n
	case 'c':
		t.controllers = n
	case 'n':
		t.namesrvs = n
	case 'p':
		t.clients = n
	}
	return t
}

func (t target) lacks(s *harness.Setup) string {
	for _, x := range []struct {
		key        string
		need, have int
	}{
		{"groups", t.groups, s.Groups}, {"replicas", t.replicas, s.Replicas}, {"controllers", t.controllers, s.Controllers},
		{"namesrvs", t.namesrvs, s.Namesrvs}, {"clients", t.clients, s.Clients}, {"zones", t.zones, s.Zones}, {"proxies", t.proxies, s.Proxies},
	} {
		if x.have < x.need {
			return fmt.Sprintf("%s: %d or more", x.key, x.need)
		}
	}
	if s.Brokers() < t.brokers {
		return fmt.Sprintf("replicas: %d or more", t.brokers-s.Learners)
	}
	return ""
}
