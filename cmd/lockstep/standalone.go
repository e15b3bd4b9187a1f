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
	"lockstep/node"
	"lockstep/node/host"
)

type standaloneFlags struct {
	confFlags
	data                    string
	namesrvPort, brokerPort int
}

func newStandalone(l *logging) *cobra.Command {
	f := &standaloneFlags{}
	c := &cobra.Command{Use: "standalone", Short: "Run a name server and a broker in one process", Long: `Run a name server and a classic master in one process, on RocketMQ's usual ports on
loopback. It is meant for a laptop or an application's CI and keeps one copy of each message.

It prints a line that begins with "ready" once clients can send. The broker's admin port,
its port + 1000, answers /readyz. To serve other machines or a container's host, add
--set bindAddress=0.0.0.0 --set brokerIP1=ADDRESS.`, Args: cobra.NoArgs, RunE: func(cmd *cobra.Command, _ []string) error {
		return runDaemon(cmd, l, f.print, func(log *slog.Logger) (unit, []string, error) { return f.load(log, cmd.OutOrStdout()) })
	}}
	f.add(c)
	c.Flags().StringVar(&f.data, "data", "", "`DIR` of the store (default lockstep-standalone)")
	c.Flags().IntVar(&f.namesrvPort, "namesrv-port", 9876, "the name server's `PORT`")
	c.Flags().IntVar(&f.brokerPort, "broker-port", 0, "the broker's `PORT` (default 10911)")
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
	c.byDefault("bindAddress", "127.0.0.1")
	bound := c.file.Value("bindAddress")
	local := bound
	if net.ParseIP(bound).IsUnspecified() {
		local = "127.0.0.1"
	}
	addr := join(local, f.namesrvPort)
	c.file.Set("namesrvAddr", addr)
	c.byDefault("brokerIP1", local)
	c.byDefault("brokerName", "broker-a")
	c.byDefault("storePathRootDir", "lockstep-standalone")
	c.byDefault("mappedFileSizeCommitLog", strconv.Itoa(64<<20)) // segments are allocated whole
	b, lines, err := loadBroker(c, &f.confFlags)
	c.report(log)
	if err != nil {
		return unit{}, nil, err
	}
	if !slices.Contains(lines, "brokerId=0") { // only classic mode has the key
		return unit{}, nil, errors.New("standalone runs one classic master: for slaves, controllers or DLedger use lockstep broker or lockstep up")
	}
	n := &conf{kind: "namesrv", file: &properties.File{Name: "--namesrv-port"}}
	n.byDefault("bindAddress", bound)
	n.byDefault("listenPort", strconv.Itoa(f.namesrvPort))
	n.byDefault("adminPort", "-1")
	n.byDefault("needWaitForService", "false")
	u, _, err := loadNamesrv(n, &confFlags{})
	b.started = func(ctx context.Context, n *host.Node) {
		if awaitClients(ctx, n, &remoting.Client{Namesrv: addr, Timeout: time.Second, Node: b.protection.tls}) {
			_, _ = fmt.Fprintln(out, "ready: name server at "+addr) // nobody may be reading
		}
	}
	u.protection = b.protection
	u.ports, u.next = "--namesrv-port sets the port", &b
	return u, lines, err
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
