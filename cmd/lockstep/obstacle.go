package main

import (
	"errors"
	"fmt"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"lockstep/cmd/lockstep/internal/remoting"
	"lockstep/node/wire"
)

const (
	// listenerGrace allows for a name server that was started just before the tool.
	listenerGrace = 2 * time.Second
	redialPause   = 100 * time.Millisecond
	// obstaclePeriod is the time between two looks at a cluster that keeps a tool waiting.
	obstaclePeriod = 10 * time.Second
)

// awaitListener reports at once that all name servers refuse connections, and fails if that lasts.
func awaitListener(cmd *cobra.Command, r *remoting.Client) error {
	if !allRefuse(r) {
		return nil
	}
	limit, addrs := listenerGrace, strings.Join(r.Namesrvs(), ", ")
	if cmd.Flags().Changed("timeout") {
		limit = r.Timeout
	}
	cmd.PrintErrf("connection refused by %s; trying for %v\n", addrs, limit)
	for end := time.Now().Add(limit); time.Now().Before(end); time.Sleep(redialPause) {
		if !allRefuse(r) {
			return nil
		}
	}
	return fmt.Errorf("connection refused by %s: start the name server or proxy, or correct --namesrv", addrs)
}

// allRefuse dials all name servers at once, so that a silent one delays nothing while another listens.
func allRefuse(r *remoting.Client) bool {
	addrs := r.Namesrvs()
	refusals := make(chan bool, len(addrs))
	for _, addr := range addrs {
		go func() {
			conn, err := r.WithTimeout(warmUpTimeout).Dial(addr)
			if err == nil {
				conn.Close()
			}
			refusals <- errors.Is(err, syscall.ECONNREFUSED)
		}()
	}
	for range addrs {
		if !<-refusals {
			return false
		}
	}
	return true
}

var errNoTopic = errors.New("the name servers know no topic")

// obstacleTo returns what keeps a client from a topic's masters, or nil.
func obstacleTo(r *remoting.Client, topic string) error {
	r = r.WithTimeout(routeTime)
	route, err := r.Route(topic)
	if remoting.HasCode(err, wire.CodeTopicNotExist) {
		if route, err = r.Route(templateTopic); err != nil || unreachedMaster(r, route) == nil {
			return fmt.Errorf("%w %s", errNoTopic, topic)
		}
	}
	if err != nil {
		return fmt.Errorf("name server %w", err)
	}
	return unreachedMaster(r, route)
}

func unreachedMaster(r *remoting.Client, route wire.RouteData) error {
	for _, g := range route.BrokerDatas {
		if g.BrokerAddrs[0] == "" {
			return fmt.Errorf("%s has no master", g.BrokerName)
		}
		conn, err := r.Dial(g.BrokerAddrs[0])
		if err != nil {
			return fmt.Errorf("the master of %s: %w", g.BrokerName, err)
		}
		conn.Close()
	}
	return nil
}
