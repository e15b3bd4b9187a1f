package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
)

const (
	// edge stands for the load balancer or a node. The chart is rendered with it as external.host.
	edge = "10.99.0.1"
	// gateway is one more hop, with another address and port than any that the chart knows.
	gateway = "10.99.0.2:443"
)

// makeOutside makes a network namespace that reaches only the edge and the gateway.
// The pods listen on loopback addresses, so a route that names one leads nowhere from there.
const makeOutside = `mount -t tmpfs tmpfs /run
ip netns add outside
ip link add edge type veth peer name eth0 netns outside
ip address add 10.99.0.1/24 dev edge
ip address add 10.99.0.2/24 dev edge
ip link set edge up
ip -n outside address add 10.99.0.9/24 dev eth0
ip -n outside link set eth0 up
ip -n outside link set lo up`

// servicePort is a port of a Service. Its pods listen on Port too.
type servicePort struct {
	Name     string
	Port     int
	NodePort int `yaml:"nodePort"`
}

// fromOutside forwards the exposed ports to their pods, and runs the client with the gateway as its last argument.
func fromOutside(ctx context.Context, containers []*container, client []string) error {
	if out, err := exec.CommandContext(ctx, "sh", "-ec", makeOutside).CombinedOutput(); err != nil {
		return fmt.Errorf("make the outside network: %w: %s", err, out)
	}
	targets := map[string][]string{}
	for _, c := range containers {
		for _, p := range c.exposed {
			addr := fmt.Sprint(edge, ":", p.Port)
			if p.NodePort != 0 {
				addr = fmt.Sprint(edge, ":", p.NodePort)
			}
			targets[addr] = append(targets[addr], fmt.Sprint(c.ip, ":", p.Port))
			if p.Name == "routes" {
				targets[gateway] = []string{addr}
			}
		}
	}
	if len(targets) == 0 {
		return errors.New("no Service is exposed")
	}
	for addr, pods := range targets {
		listener, err := net.Listen("tcp", addr)
		if err != nil {
			return err
		}
		defer func() { _ = listener.Close() }()
		go forward(listener, pods)
	}
	cmd := exec.CommandContext(ctx, "ip", "netns", "exec", "outside")
	cmd.Args = append(append(cmd.Args, client...), gateway)
	cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
	return cmd.Run()
}

// forward gives each connection to the next target, until the listener is closed.
func forward(listener net.Listener, targets []string) {
	for next := 0; ; next++ {
		client, err := listener.Accept()
		if err != nil {
			return
		}
		go relay(client, targets[next%len(targets)])
	}
}

func relay(client net.Conn, target string) {
	defer func() { _ = client.Close() }()
	server, err := net.Dial("tcp", target)
	if err != nil {
		return
	}
	go func() {
		_, _ = io.Copy(server, client) // either side's end is the other's
		_ = server.Close()
	}()
	_, _ = io.Copy(client, server)
}
