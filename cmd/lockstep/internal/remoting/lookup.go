package remoting

import (
	"errors"
	"fmt"
	"maps"
	"strings"

	"lockstep/node/wire"
)

// CallNamesrv sends a query to the name servers until one answers with success.
func (c *Client) CallNamesrv(request wire.Frame) (wire.Frame, error) {
	return c.askNamesrvs(request, func(wire.Frame) bool { return false })
}

// Topics returns the names of the routed topics.
func (c *Client) Topics() ([]string, error) {
	list, err := Body[wire.TopicList](c.askNamesrvs(wire.NewRequest(wire.ReqGetAllTopics, 0, nil, nil), listsNoTopic))
	return list.TopicList, err
}

func listsNoTopic(answer wire.Frame) bool {
	list, err := Body[wire.TopicList](answer, nil)
	return err != nil || len(list.TopicList) == 0
}

// ListsNoBroker reports whether an answer to a request for the cluster's brokers is empty or unreadable.
func ListsNoBroker(answer wire.Frame) bool {
	info, err := Body[wire.ClusterInfo](answer, nil)
	return err != nil || len(info.BrokerAddrTable) == 0
}

// Brokers returns the registered brokers by group. Id 0 is the master.
func (c *Client) Brokers() (map[string]wire.BrokerData, error) {
	var info wire.ClusterInfo
	f, err := c.askNamesrvs(wire.NewRequest(wire.ReqGetClusterInfo, 0, nil, nil), ListsNoBroker)
	if err == nil {
		err = wire.UnmarshalBody(f.Body, &info)
	}
	if err != nil {
		return nil, fmt.Errorf("ask the name servers for broker groups: %w", err)
	}
	return info.BrokerAddrTable, nil
}

// Route returns a topic's queues and brokers.
func (c *Client) Route(topic string) (route wire.RouteData, err error) {
	f, err := c.CallNamesrv(wire.NewRequest(wire.ReqGetRoute, 0, wire.RouteRequest{Topic: topic}, nil))
	if err == nil {
		err = wire.UnmarshalBody(f.Body, &route)
	}
	return route, err
}

// Leader returns the view of the first controller that knows a leader.
func (c *Client) Leader() (wire.ControllerMetadata, error) {
	if len(c.Controllers()) == 0 {
		return wire.ControllerMetadata{}, ErrNoController
	}
	var errs []error
	for _, addr := range c.Controllers() {
		var meta wire.ControllerMetadata
		f, err := c.Call(addr, wire.NewRequest(wire.ReqGetControllerMetadata, 0, nil, nil))
		if err == nil {
			err = f.Header(&meta)
		}
		if err == nil && meta.LeaderAddress != "" {
			return meta, nil
		}
		if err == nil {
			err = errors.New("knows no leader; a majority of the controllers must run")
		}
		errs = append(errs, fmt.Errorf("controller %s: %w", addr, err))
	}
	return wire.ControllerMetadata{}, errors.Join(errs...)
}

// CallLeader sends a request to the controllers' leader, exactly once.
func (c *Client) CallLeader(request wire.Frame) (wire.Frame, error) {
	meta, err := c.Leader()
	if err != nil {
		return wire.Frame{}, err
	}
	f, err := c.Call(meta.LeaderAddress, request)
	if err != nil {
		return f, fmt.Errorf("controller %s: %w", meta.LeaderAddress, err)
	}
	return f, nil
}

// SplitGroup reads GROUP or CLUSTER/GROUP. The cluster is empty in the first form.
func SplitGroup(name string) (cluster, group string) {
	if cluster, group, ok := strings.Cut(name, "/"); ok {
		return cluster, group
	}
	return "", name
}

// KnownGroupsRequest asks a name server for the registered brokers, and for the groups that it remembers.
func KnownGroupsRequest() wire.Frame {
	request := wire.NewRequest(wire.ReqGetClusterInfo, 0, nil, nil)
	request.Head.Ext.Set(wire.RosterField, "true")
	return request
}

// PartialRoster reports whether an answer to KnownGroupsRequest says that it may lack a stopped group.
func PartialRoster(answer wire.Frame) bool {
	return field(answer, wire.RosterField) == wire.RosterPartial
}

// KnownGroups reads the answer to KnownGroupsRequest. A stopped group has no addresses.
func KnownGroups(info wire.ClusterInfo) map[string]wire.BrokerData {
	groups := map[string]wire.BrokerData{}
	for name, cluster := range info.Roster {
		groups[name] = wire.BrokerData{BrokerName: name, Cluster: cluster}
	}
	maps.Copy(groups, info.BrokerAddrTable)
	return groups
}
