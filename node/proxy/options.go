package proxy

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"lockstep/node"
	"lockstep/node/internal/relay"
)

// Options configure a proxy. Start from DefaultOptions.
type Options struct {
	// BindAddress is the local host of all listeners. ListenPort answers route queries.
	BindAddress string
	ListenPort  int
	// Host is what routes name: this proxy, or the load balancer in front of it.
	Host string `key:"proxyHost"`
	// StoreIP is Host as an IP address, for records, which have no room for a name.
	StoreIP     string
	NamesrvAddr []string `key:"namesrvAddr"`
	// Groups are brokerName or brokerName:port. The n-th has ListenPort + n by default.
	Groups []string `key:"proxyGroups"`
	// GRPCPort is one more port like ListenPort, unless a group has it. 0 is none.
	GRPCPort int `key:"grpcServerPort"`
	// GRPCOnly gives the groups no ports: remoting clients reach the brokers directly.
	GRPCOnly bool

	// Hold is how long a request waits for a master. Keep it below the clients' time-out.
	Hold time.Duration `key:"proxyHoldMillis"`
	// AnswerTimeout ends a connection to a broker that owes an answer for so long.
	AnswerTimeout time.Duration `key:"proxyAnswerTimeoutMillis"`
	// Resend repeats a send whose connection broke. The broker stores it once.
	Resend bool `key:"proxyResend"`
	// MaxDelay is how far ahead a gRPC client may schedule a message. 0 leaves that to the brokers.
	MaxDelay time.Duration `key:"maxDelayTimeMills"`
	SendChecks

	MaxConnections int   `key:"proxyMaxConnections"` // of clients; one more is closed
	MaxHeldBytes   int64 `key:"proxyMaxHeldBytes"`   // of all unanswered requests
	MaxClientBytes int64 `key:"proxyMaxClientBytes"` // of those of one connection
}

// DefaultOptions are those of a sidecar. NamesrvAddr has no default.
func DefaultOptions() Options {
	c := relay.DefaultConfig()
	return Options{BindAddress: "127.0.0.1", ListenPort: 8080, Host: "127.0.0.1", Hold: c.Hold, AnswerTimeout: c.AnswerTimeout, Resend: true, MaxDelay: 24 * time.Hour,
		SendChecks: defaultSendChecks, MaxConnections: 10_000, MaxHeldBytes: c.MaxBytes, MaxClientBytes: c.ClientBytes}
}

// GroupPort is the port at which clients reach a broker group.
type GroupPort struct {
	Group string
	Port  int
}

// GroupPorts reads Groups.
func (o Options) GroupPorts() ([]GroupPort, error) {
	var out []GroupPort
	for i, entry := range o.Groups {
		name, text, explicit := strings.Cut(entry, ":")
		port := o.ListenPort + 1 + i
		if explicit {
			port, _ = strconv.Atoi(text) // out of range if it is no number
		}
		switch {
		case name == "" || strings.ContainsAny(name, " \t,=\"") || port < 1 || port > 65535:
			return nil, fmt.Errorf("proxyGroups: %q is not NAME or NAME:PORT with a port of 1 to 65535; separate groups with semicolons", entry)
		case port == o.ListenPort || slices.ContainsFunc(out, func(g GroupPort) bool { return g.Group == name || g.Port == port }):
			return nil, fmt.Errorf("proxyGroups: %s at port %d repeats a group, a port or listenPort: give each group its own port", name, port)
		}
		out = append(out, GroupPort{name, port})
	}
	return out, nil
}

// Validate reports every option that cannot work.
func (o Options) Validate() error {
	_, err := o.GroupPorts()
	if o.GRPCOnly && len(o.Groups) > 0 {
		err = nil
	}
	errs := []error{err}
	if !node.Dialable(hostPort(o.Host, 1)) {
		errs = append(errs, fmt.Errorf("proxyHost=%s: write the IP address or name at which clients reach this proxy, without a port", o.Host))
	}
	if len(o.NamesrvAddr) == 0 || slices.ContainsFunc(o.NamesrvAddr, func(a string) bool { return !node.Dialable(a) }) {
		errs = append(errs, fmt.Errorf("namesrvAddr=%s: list the name servers as host:port;host:port", strings.Join(o.NamesrvAddr, ";")))
	}
	for _, x := range []struct {
		key           string
		value, lo, hi int64
	}{
		{"listenPort", int64(o.ListenPort), 1, 65535},
		{"grpcServerPort", int64(o.GRPCPort), 0, 65535},
		{"proxyHoldMillis", o.Hold.Milliseconds(), 50, 60_000},
		{"proxyAnswerTimeoutMillis", o.AnswerTimeout.Milliseconds(), 1000, 3_600_000},
		{"maxDelayTimeMills", o.MaxDelay.Milliseconds(), 0, 366 * 24 * 3_600_000},
		{"proxyMaxConnections", int64(o.MaxConnections), 1, 10_000},
		{"proxyMaxHeldBytes", o.MaxHeldBytes, 1 << 20, 1 << 40},
		{"proxyMaxClientBytes", o.MaxClientBytes, 64 << 10, 1 << 40},
	} {
		if x.value < x.lo || x.value > x.hi {
			errs = append(errs, fmt.Errorf("%s=%d: write %d to %d", x.key, x.value, x.lo, x.hi))
		}
	}
	return errors.Join(errs...)
}

func hostPort(host string, port int) string {
	if strings.Contains(host, ":") {
		host = "[" + host + "]"
	}
	return host + ":" + strconv.Itoa(port)
}
