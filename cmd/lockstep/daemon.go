package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/KimMachineGun/automemlimit/memlimit"
	"github.com/spf13/cobra"

	"lockstep/node"
	"lockstep/node/daemonconf"
	"lockstep/node/host"
	"lockstep/node/host/admin"
	"lockstep/node/host/peerfilter"
	"lockstep/node/host/proxyproto"
	"lockstep/node/openfail"
	"lockstep/node/wire"
)

// inTotal bounds the frames under way, and again those that wait for the loop, so that a daemon fits in 1 GiB.
const inTotal = 96 << 20

// unit is a node that a process runs.
type unit struct {
	name            string
	phase           string // what opening does, for /readyz
	ports           string // which keys set the ports of the node's listeners
	admin           string // address of the admin port; "" for none
	profiles        bool   // the admin port serves /debug/pprof/
	idle            time.Duration
	optional        string // a listener that may fail to open
	withoutOptional string // the warning if it does
	exporter        daemonconf.Endpoint
	connections     int    // 0: the host's default
	bindAddress     string // bound in place of an own address that is not local; "" for none
	open            func(context.Context, *slog.Logger) (opened, error)
	promise         string                            // what SEND_OK proves; "" for other nodes than brokers
	hints           []string                          // logged after the promise; each may be ""
	started         func(context.Context, *host.Node) // runs beside the node; may be nil
	exiting         func(*slog.Logger, error)         // gets the error with which the process ends; may be nil
	next            *unit                             // shares the process: it starts after this unit and stops before it

	balancers  proxyproto.Balancers // may use the PROXY protocol
	cautions   []string             // about its settings, for doctor
	protection *protection
	peers      *peerfilter.Filter // nil if it serves every address; set by serve
	cluster    string             // the name that rules for the cluster must match; "" if the node serves several
	lookups    bool               // its first listener serves route lookups
	relaysTo   []string           // the name servers of a proxy's brokers
	messages   bool               // it is a broker or a proxy
}

// carriesMessages reports whether the process runs a broker or a proxy.
func (u *unit) carriesMessages() bool { return u != nil && (u.messages || u.next.carriesMessages()) }

// opened is a machine with what it works on.
type opened struct {
	machine node.Machine
	disk    host.Doer
	close   func() error // releases the disk; nil when there is none
	// cautions are about its store, for doctor.
	cautions []string
}

// backgroundDisk is a store that works between requests and can fail there.
type backgroundDisk interface {
	Failed() <-chan struct{}
	Err() error
}

// running is a unit on its way from start to end.
type running struct {
	unit
	opened
	listen  func(network, addr string) (net.Listener, error)
	port    *admin.Port
	metrics *admin.Port // of the exporter
	node    *host.Node
}

// loader reads the configuration of a kind of daemon. It opens nothing, and returns the
// lines in force too.
type loader func(c *conf, f *confFlags) (unit, []string, error)

// daemon is the command of a kind of daemon.
func daemon(l *logging, kind, short, long string, load loader) *cobra.Command {
	f := &confFlags{}
	c := &cobra.Command{Use: kind + " -c FILE", Short: short, Long: long, Args: cobra.NoArgs, RunE: func(cmd *cobra.Command, _ []string) error {
		return runDaemon(cmd, l, f.print, func(log *slog.Logger) (unit, []string, error) {
			f.hasOwnFile = cmd.Flags().Changed("config")
			if err := f.followProxyFile(); err != nil {
				return unit{}, nil, err
			}
			// An empty -c is a script's unset variable, not a wish for the defaults.
			configured := f.namesrv != "" || len(f.set)+len(f.defaults) > 0 || kind == "namesrv" || kind == "proxy" && os.Getenv("NAMESRV_ADDR") != ""
			if f.path == "" && (f.hasOwnFile || !configured && !f.print) {
				return unit{}, nil, fmt.Errorf("%s: no configuration file; give one with -c FILE (lockstep %s --help shows a minimal one)", kind, kind)
			}
			c, err := readConf(kind, f)
			if err != nil {
				return unit{}, nil, err
			}
			defer c.report(log)
			u, lines, err := load(c, f)
			if err != nil && f.superseded != nil {
				err = fmt.Errorf("%w\n%s is the broker's file because brokerConfigPath in %s names it", err, f.path, f.proxyPath)
			}
			u.cautions = c.Cautions
			return u, lines, err
		})
	}}
	f.add(c)
	if kind == "broker" {
		c.Flags().BoolVar(&f.withProxy, "enable-proxy", false, "also run a proxy in this process, on ports 8080 and 8081")
		c.Flags().StringVar(&f.proxyPath, "proxy-config", "", "that proxy's `FILE`, key=value lines or rmq-proxy.json")
		c.Flags().StringVar(&f.fallback, "fallback-config", "", "the configuration `FILE` if there is no -c, and rmq-proxy.json has no brokerConfigPath")
	}
	if kind == "broker" || kind == "proxy" {
		c.Flags().StringVarP(&f.namesrv, "namesrv", "n", "", "name servers, `ADDR`;ADDR; overrides namesrvAddr")
	} else {
		c.Flags().BoolVar(&f.initialise, "initialise", false, "let empty controllers form a new group, like initialiseControllers=true")
	}
	return c
}

// runDaemon loads a configuration, and prints or serves it.
func runDaemon(cmd *cobra.Command, l *logging, printOnly bool, load func(*slog.Logger) (unit, []string, error)) error {
	signal.Ignore(syscall.SIGHUP)
	stderr := bufferStderr(cmd)
	log, err := l.logger(stderr, slog.LevelInfo)
	if err != nil {
		return err
	}
	stderr.ReportTo(log)
	first, effective, err := load(log)
	if err != nil {
		return refused(err)
	}
	for u := &first; u != nil; u = u.next {
		if u.promise != "" {
			log.Info(u.promise)
		}
		for _, hint := range u.hints {
			if hint != "" {
				log.Info(hint)
			}
		}
	}
	if printOnly {
		_, err := fmt.Fprintln(cmd.OutOrStdout(), strings.Join(effective, "\n"))
		return err
	}
	return serve(log, stderr, first)
}

// serve runs a unit until it ends or the process is told to stop. The first
// SIGTERM or SIGINT asks the machine for a graceful end, a second one ends the
// process at once, unless it is the echo of the first.
func serve(log *slog.Logger, stderr *host.LogBuffer, u unit) error {
	signals := make(chan os.Signal, 2)
	signal.Notify(signals, syscall.SIGTERM, syscall.SIGINT)
	defer signal.Stop(signals)
	ctx, stop := context.WithCancel(context.Background())
	defer stop()
	go func() {
		clock := host.BootClock()
		s := <-signals
		first := host.FirstSignal{Signal: s, At: clock().Mono}
		log.Info("stopping", "node", u.name, "signal", s.String())
		stop()
		s = first.Second(signals, clock)
		log.Warn("stopping at once", "node", u.name, "signal", s.String())
		stderr.Flush()
		os.Exit(node.ExitFailed)
	}()
	limitHeap(log, memlimit.FromCgroup)
	if u.carriesMessages() {
		keepHeadroom()
		if err := relaxTimers(); err != nil {
			log.Debug("the timer slack stays as it is", "error", err)
		}
	}
	go returnIdleMemory(ctx)
	for each := &u; each != nil; each = each.next {
		each.peers = each.peerFilter(log)
	}
	err := u.run(ctx, log)
	for errors.Is(err, errAgain) {
		err = u.run(ctx, log)
	}
	if err != nil && u.exiting != nil {
		u.exiting(log, err)
	}
	return err
}

// errAgain is the end of a node that is started again within the process.
var errAgain = errors.New("the node starts again")

// run serves the unit and those after it until ctx ends or one of them does.
func (u unit) run(ctx context.Context, log *slog.Logger) error {
	r := &running{unit: u, listen: net.Listen}
	defer r.end(log)
	if err := r.start(ctx, log); errors.Is(err, context.Canceled) {
		return nil // stopped while it waited for its name
	} else if err != nil {
		return err
	}
	go watch(log, u.name, r.node)
	if u.started != nil {
		go u.started(ctx, r.node)
	}
	if u.next == nil {
		return r.await(ctx.Done(), log)
	}
	ctx, stopNext := context.WithCancel(ctx)
	var nextErr error
	nextEnded := make(chan struct{})
	go func() {
		defer close(nextEnded)
		nextErr = u.next.run(ctx, log)
	}()
	err := r.await(nextEnded, log)
	stopNext()
	<-nextEnded
	return errors.Join(err, nextErr)
}

// await waits for the node's end, which it asks for when stop is closed.
func (r *running) await(stop <-chan struct{}, log *slog.Logger) error {
	u := r.unit
	var diskFailed <-chan struct{}
	disk, ok := r.disk.(backgroundDisk)
	if ok {
		diskFailed = disk.Failed()
	}
	select {
	case <-diskFailed:
		r.node.Kill()
		return &exitError{node.ExitSuspect, fmt.Errorf("%s: the store failed: %w", u.name, disk.Err())}
	case <-stop: // also when it came while the store was being opened
		r.node.Stop()
	case <-r.node.Done():
	}
	e := r.node.Wait()
	log.Info("ended", "node", u.name, "code", e.Code, "reason", e.Reason)
	if e.Again {
		return errAgain
	}
	if e.Code != node.ExitClean {
		return &exitError{e.Code, fmt.Errorf("%s: %s", u.name, e.Reason)}
	}
	return nil
}

// start opens the store, before any listener of the node is bound, and runs it.
func (r *running) start(ctx context.Context, log *slog.Logger) error {
	if r.admin != "" {
		var err error
		security := r.protection.adminPort(r.peers)
		security.Balancers = &r.balancers
		if r.port, err = admin.ListenSecure(r.admin, r.phase, log, security); err != nil {
			return listenError(fmt.Errorf("%s: %w", r.name, err))
		}
		if r.profiles {
			r.port.ServeProfiles()
		}
	}
	began := time.Now()
	var err error
	if r.exporter.Addr != "" {
		if r.metrics, err = admin.ListenRocketMQ(r.exporter.Addr, r.exporter.Labels, log, r.protection.adminPort(r.peers)); err != nil {
			return listenError(fmt.Errorf("%s: %w", r.name, err))
		}
	}
	if r.opened, err = r.open(ctx, log); err != nil {
		return openError(fmt.Errorf("%s: %w", r.name, err))
	}
	b := binder{listen: r.listen, fallback: r.bindAddress, log: log.With("node", r.name), waiting: func(string) {}}
	if r.port != nil {
		b.waiting = r.port.SetPhase
	}
	listen := func(_ wire.Link, addr string) (net.Listener, error) {
		ln, err := b.bind(ctx, addr)
		if err != nil && addr == r.optional {
			log.Warn(r.withoutOptional, "node", r.name, "error", err)
			return nil, host.ErrSkipListener
		}
		return ln, err
	}
	r.node, err = r.protection.startHost(host.Options{Name: r.name, Machine: r.machine, Disk: r.disk, Idle: r.idle, InTotal: inTotal, MaxSessions: r.connections, Log: log, Listen: listen,
		ProxyProtocolFrom: r.balancers.Networks, ProxyProtocolRequired: r.balancers.Required,
		Peers: r.peers, NodeRequests: nodeRequests(), Warnings: r.warnings}, r.lookups)
	if err != nil { // a listener's: all else was checked before
		hint := r.ports
		if errors.Is(err, syscall.EADDRINUSE) {
			hint += "; another daemon on this host may use the port as its adminPort, by default its listenPort + 1000: then set adminPort in that daemon's file"
		}
		return listenError(fmt.Errorf("%s: %w; %s", r.name, err, hint))
	}
	if r.protection.tls != nil {
		go watchCertificates(log.With("node", r.name), r.protection.tls, r.node)
	}
	if r.metrics != nil {
		r.metrics.Attach(r.node)
	}
	adminAddr := "off"
	if r.port != nil {
		r.port.Attach(r.node)
		adminAddr = r.port.Addr()
	}
	r.protection.warnIfExposed(log, append(r.node.Addrs(), adminAddr, r.exporter.Addr))
	log.Info("serving", "node", r.name, "addrs", r.node.Addrs(), "admin", adminAddr, "opened", time.Since(began).Round(time.Millisecond))
	return nil
}

// warnings are what doctor repeats about a node. A broker also speaks for the proxy in its process, which doctor
// finds only if it is named.
func (r *running) warnings() []string {
	warnings := slices.Concat(r.unit.cautions, r.opened.cautions, certificateWarnings(r.protection.tls, time.Now()), r.peers.Warnings("it"))
	if r.messages && r.next != nil {
		warnings = append(warnings, r.next.peers.Warnings("its proxy")...)
	}
	return warnings
}

// listenError gives the exit code of a port that did not open. A port can become free and an
// address can come up, so a supervisor should try again.
func listenError(err error) error {
	if errors.Is(err, syscall.EADDRINUSE) || errors.Is(err, syscall.EADDRNOTAVAIL) {
		return &exitError{node.ExitFailed, err}
	}
	return refused(err)
}

// openError gives the exit code of a store that did not open.
func openError(err error) error {
	if errors.Is(err, syscall.EROFS) {
		return refused(fmt.Errorf("%w; %s", err, readOnlyAdvice()))
	}
	if errors.Is(err, fs.ErrPermission) {
		return refused(fmt.Errorf("%w; this process runs as user id %d: let that user write the store, or run it as the store's owner", err, os.Geteuid()))
	}
	return &exitError{openfail.Error{Cause: err}.ExitCode(), err}
}

// end releases what a unit holds; its node has ended or never ran.
func (r *running) end(log *slog.Logger) {
	if r.node != nil {
		r.node.Wait()
	}
	var errs []error
	if r.port != nil {
		errs = append(errs, r.port.Close())
	}
	if r.metrics != nil {
		errs = append(errs, r.metrics.Close())
	}
	if r.close != nil {
		errs = append(errs, r.close())
	}
	if err := errors.Join(errs...); err != nil {
		log.Error("close", "node", r.name, "error", err)
	}
}
