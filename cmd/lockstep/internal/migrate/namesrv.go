package migrate

import (
	"errors"
	"fmt"

	"lockstep/cmd/lockstep/internal/remoting"
	"lockstep/node/wire"
)

const readWrite = wire.PermRead | wire.PermWrite

// nameServers keeps a connection to each name server.
type nameServers struct {
	world world
	conns map[string]conn
}

func (n *nameServers) close() {
	for _, c := range n.conns {
		c.Close()
	}
	clear(n.conns)
}

func (n *nameServers) callAll(addr string, requests ...wire.Frame) ([]remoting.Answer, error) {
	c := n.conns[addr]
	if c == nil {
		var err error
		if c, err = n.world.dial(addr, asOperator); err != nil {
			return nil, fmt.Errorf("name server %s: %w", addr, err)
		}
		n.conns[addr] = c
	}
	answers, err := callAll(c, requests)
	if err != nil {
		c.Close()
		delete(n.conns, addr)
		return nil, fmt.Errorf("name server %s: %w", addr, err)
	}
	return answers, nil
}

// groups returns the broker groups that one name server lists or remembers.
func (n *nameServers) groups(addr string) (map[string]wire.BrokerData, error) {
	answers, err := n.callAll(addr, remoting.KnownGroupsRequest())
	if err != nil {
		return nil, err
	}
	info, err := remoting.Body[wire.ClusterInfo](answers[0].Frame, answers[0].Err)
	if err != nil {
		return nil, fmt.Errorf("name server %s: %w", addr, err)
	}
	return remoting.KnownGroups(info), nil
}

// members returns the addresses of a group's brokers by id. Name servers that list a master must agree on it.
func (n *nameServers) members(group string) (members map[int64]string, err error) {
	var errs []error
	for _, addr := range n.world.namesrvs() {
		groups, err := n.groups(addr)
		errs = append(errs, err)
		switch listed := groups[group].BrokerAddrs; {
		case members[0] == "":
			members = listed
		case listed[0] != "" && listed[0] != members[0]:
			return nil, fmt.Errorf("the name servers list both %s and %s as its master", members[0], listed[0])
		}
	}
	if members[0] == "" {
		return nil, errors.Join(append(errs, errors.New("the name servers list no master: check the name with lockstep admin doctor"))...)
	}
	return members, nil
}

// route is a topic's route at one name server.
type route struct {
	namesrv string
	perms   map[string]int32 // by broker group
	ordered bool             // producers follow orderTopicConf, and ignore the permissions
	unready bool             // the name server has just started, and gives no client this route yet
}

// routes asks every name server for every topic.
func (n *nameServers) routes(topics []string) (map[string][]route, error) {
	requests := make([]wire.Frame, len(topics))
	for i, topic := range topics {
		requests[i] = wire.NewRequest(wire.ReqGetRoute, 0, wire.RouteRequest{Topic: topic}, nil)
		requests[i].Head.Ext.Set(wire.AwayField, "true") // an orderTopicConf is then the operator's
	}
	all := map[string][]route{}
	for _, addr := range n.world.namesrvs() {
		answers, err := n.callAll(addr, requests...)
		if err != nil {
			return nil, err
		}
		for i, a := range answers {
			data, err := remoting.Body[wire.RouteData](a.Frame, a.Err)
			unready := remoting.IsNameServerNotReady(err)
			if err != nil && !unready && !remoting.HasCode(err, wire.CodeTopicNotExist) {
				return nil, fmt.Errorf("name server %s: route of %s: %w", addr, topics[i], err)
			}
			r := route{namesrv: addr, perms: map[string]int32{}, ordered: data.OrderTopicConf != "", unready: unready}
			for _, q := range data.QueueDatas {
				r.perms[q.BrokerName] = q.Perm
			}
			all[topics[i]] = append(all[topics[i]], r)
		}
	}
	return all, nil
}

// offersWrites returns a name server that routes writes to a group, or "".
func offersWrites(routes []route, group string) string {
	for _, r := range routes {
		if r.perms[group]&wire.PermWrite != 0 {
			return r.namesrv
		}
	}
	return ""
}

// misroutes describes a name server that does not offer a group with the permissions that it stores, or returns "".
func misroutes(routes []route, group string, stored int32) string {
	for _, r := range routes {
		if perm, listed := r.perms[group]; !listed || perm&readWrite != stored&readWrite {
			return fmt.Sprintf("name server %s does not route it as %s stores it; check that group's namesrvAddr and brokerPermission", r.namesrv, group)
		}
	}
	return ""
}
