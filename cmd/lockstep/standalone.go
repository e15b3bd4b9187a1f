package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"slices"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"lockstep/cmd/lockstep/internal/remoting"
	"lockstep/internal/properties"
	"lockstep/internal/security"
	"lockstep/node"
	"lockstep/node/host"
	"lockstep/node/proxy"
)

type standaloneFlags struct {
	confFlags
	data                              string
	namesrvPort, brokerPort, grpcPort int
}

func newStandalone(l *logging) *cobra.Command {
	f := &standaloneFlags{}
	c := &cobra.Command{Use: "standalone", Short: "Run a name server and a broker in one process", Long: `Run a name server and a classic master in one process, on RocketMQ's usual ports on
loopback. It is meant for a laptop or an application's CI and keeps one copy of each message.

RocketMQ 5's gRPC clients use port 8081 as their endpoint. If that port is taken, it only warns.

It prints a line that begins with "ready" once clients can send. The broker's admin port,
its port + 1000, answers /readyz. To serve other machines or a container's host, add
--set bindAddress=0.0.0.0 --set brokerIP1=ADDRESS.`, Args: cobra.NoArgs, RunE: func(cmd *cobra.Command, _ []string) error {
		return runDaemon(cmd, l, f.print, func(log *slog.Logger) (unit, []string, error) { return f.load(log, cmd.OutOrStdout()) })
	}}
	f.add(c)
	c.Flags().StringVar(&f.data, "data", "", "`DIR` of the store (default lockstep-standalone)")
	c.Flags().IntVar(&f.namesrvPort, "namesrv-port", 9876, "the name server's `PORT`")
	c.Flags().IntVar(&f.brokerPort, "broker-port", 0, "the broker's `PORT` (default 10911)")
	c.Flags().IntVar(&f.grpcPort, "grpc-port", 8081, "the `PORT` for gRPC clients; -1 is off")
	return c
}

// load configures the broker from flags, then the optional file, then local defaults.
func (f *standaloneFlags) load(log *slog.Logger, out io.Writer) (unit, []string, error) {
	if f.data != "" {
		f.set = append(f.set, "storePathRootDir="+f.data)
	}
	if f.brokerPort != 0 {
		f.set = append(f.set, "listenPort="+strconv.Itoa(f.brokerPort))
	}
	c, err := readConf("broker", &f.confFlags)
	if err != nil {
		return unit{}, nil, err
	}
	c.ByDefault("bindAddress", "127.0.0.1")
	bound := c.File.Value("bindAddress")
	local := bound
	if net.ParseIP(bound).IsUnspecified() {
		local = "127.0.0.1"
	}
	addr := join(local, f.namesrvPort)
	c.File.Set("namesrvAddr", addr)
	c.ByDefault("brokerIP1", local)
	c.ByDefault("brokerName", "broker-a")
	c.ByDefault("storePathRootDir", "lockstep-standalone")
	c.ByDefault("mappedFileSizeCommitLog", strconv.Itoa(64<<20)) // segments are allocated whole
	b, lines, err := loadBroker(c, &f.confFlags)
	c.report(log)
	if err != nil {
		return unit{}, nil, err
	}
	if !slices.Contains(lines, "brokerId=0") { // only classic mode has the key
		return unit{}, nil, errors.New("standalone runs one classic master: for slaves, controllers or DLedger use lockstep broker or lockstep up")
	}
	n := newConf("namesrv", &properties.File{Name: "--namesrv-port"})
	n.ByDefault("bindAddress", bound)
	n.ByDefault("listenPort", strconv.Itoa(f.namesrvPort))
	n.ByDefault("adminPort", "-1")
	n.ByDefault("needWaitForService", "false")
	u, _, err := loadNamesrv(n, &confFlags{})
	client := &remoting.Client{Namesrv: addr, Timeout: time.Second, Node: b.protection.tls}
	brokerReady := make(chan struct{})
	announce := func(endpoint string) { _, _ = fmt.Fprintln(out, "ready: name server at "+addr+endpoint) } // nobody may be reading
	b.started = func(ctx context.Context, n *host.Node) {
		if awaitClients(ctx, n, client) {
			if close(brokerReady); b.next == nil {
				announce("")
			}
		}
	}
	u.protection, b.cautions = b.protection, c.Cautions
	maxMessageSize, _ := strconv.Atoi(c.File.Value("maxMessageSize")) // 0 without the key
	u.ports, u.next = "--namesrv-port sets the port", &b
	if f.grpcPort == -1 || err != nil {
		return u, lines, err
	}
	p, err := f.proxyUnit(bound, local, addr, c.File.Value("brokerName"), maxMessageSize)
	p.protection, p.idle, b.next = b.protection, b.idle, &p
	p.started = func(ctx context.Context, n *host.Node) {
		select {
		case <-ctx.Done():
		case <-brokerReady:
			if len(n.Addrs()) == 0 {
				announce("")
			} else if awaitClients(ctx, n, client) {
				announce("\ngRPC endpoint at " + join(local, f.grpcPort))
			}
		}
	}
	return u, lines, err
}

// proxyUnit serves gRPC. It starts after the broker and stops before it.
func (f *standaloneFlags) proxyUnit(bound, local, namesrv, group string, maxMessageSize int) (unit, error) {
	o := proxy.DefaultOptions()
	o.BindAddress, o.Host, o.ListenPort, o.NamesrvAddr, o.Groups, o.GRPCOnly = bound, local, f.grpcPort, []string{namesrv}, []string{group}, true
	o.MaxMessageSize = max(o.MaxMessageSize, maxMessageSize)
	if f.grpcPort < 1 || f.grpcPort > 65535 {
		return unit{}, fmt.Errorf("--grpc-port %d is no port: write 1 to 65535, or -1 for none", f.grpcPort)
	}
	if err := security.Digests.Forbidden(); err != nil {
		return unit{}, fmt.Errorf("%w; --grpc-port -1 leaves the proxy out", err)
	}
	return unit{name: "proxy " + join(local, f.grpcPort), lookups: true, optional: join(bound, f.grpcPort),
		withoutOptional: "gRPC clients cannot connect; free the port, or choose another with --grpc-port",
		open: func(context.Context, *slog.Logger) (opened, error) {
			m, err := proxy.New(o)
			return opened{machine: m}, err
		}}, o.Validate()
}

// awaitClients waits until a broker takes writes and has a route. It returns false if the broker ends first.
func awaitClients(ctx context.Context, n *host.Node, namesrv *remoting.Client) bool {
	tick := time.NewTicker(10 * time.Millisecond)
	defer tick.Stop()
	for waiting := true; waiting; <-tick.C {
		if n.Call(ctx, func(_ node.Now, m node.Machine) {
			waiting = slices.ContainsFunc(m.Conditions(), func(c node.Condition) bool { return !c.OK && (c.Ready || c.Writable) })
		}) != nil {
			return false
		}
		if !waiting {
			_, err := groupsOf(namesrv)
			waiting = err != nil
		}
	}
	return true
}
