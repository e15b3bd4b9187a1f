package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"time"
)

// deployment is a set of daemons on loopback, each started from its own file.
type deployment struct {
	options
	abort   context.CancelCauseFunc
	daemons []*daemon
	namesrv string
	groups  int
	ports   []int // handed out
	killed  *daemon
}

type daemon struct {
	*process
	name   string
	args   []string
	sample string // its file in RocketMQ's conf folder; "" for none
	keys   string // stand in for that file, separated by spaces
	local  string // addresses and paths that override either
	port   int    // of a broker
	doomed atomic.Bool
}

// freePort finds a port whose derived replication, admin and Raft ports are free too.
func (d *deployment) freePort() int {
	for range 1000 {
		port := 20_000 + 2*rand.IntN(500)
		if !slices.Contains(d.ports, port) && !slices.ContainsFunc([]int{port, port + 1, port + 1000, port + 2000}, portTaken) {
			d.ports = append(d.ports, port)
			return port
		}
	}
	d.abort(errors.New("no free ports from 20000"))
	return 0
}

func portTaken(port int) bool {
	l, err := net.Listen("tcp", loopback(port))
	return err != nil || l.Close() != nil
}

func loopback(port int) string { return fmt.Sprintf("127.0.0.1:%d", port) }

// peers returns n new addresses, with and without member ids.
func (d *deployment) peers(n int) (named, plain string) {
	for i := range n {
		addr := loopback(d.freePort())
		named, plain = named+fmt.Sprintf(";n%d-%s", i, addr), plain+";"+addr
	}
	return named[1:], plain[1:]
}

func (d *deployment) add(x *daemon) {
	x.name = fmt.Sprintf("%s-%d", x.args[0], len(d.daemons))
	d.daemons = append(d.daemons, x)
}

func (d *deployment) addNamesrv(sample, keys, local string) {
	port := d.freePort()
	d.namesrv = loopback(port)
	d.add(&daemon{args: []string{"namesrv"}, sample: sample, keys: keys, local: fmt.Sprintf("%s listenPort=%d", local, port)})
}

func (d *deployment) addBroker(sample, keys, local string) {
	port := d.freePort()
	local += fmt.Sprintf(" brokerIP1=127.0.0.1 listenPort=%d storePathRootDir=stores/%[1]d storePathCommitLog=stores/%[1]d/commitlog", port)
	d.add(&daemon{args: []string{"broker", "-n", d.namesrv}, sample: sample, keys: keys, local: local, port: port})
}

// start writes the daemon's file and runs it, with the data folder as its home.
func (d *deployment) start(x *daemon) (err error) {
	text := []byte(strings.ReplaceAll(x.keys, " ", "\n"))
	if d.conf != "" && x.sample != "" {
		if text, err = os.ReadFile(filepath.Join(d.conf, x.sample)); err != nil {
			return err
		}
	}
	if x.doomed.Swap(false) {
		x.name += "-restarted"
	}
	path := filepath.Join(d.data, x.name)
	if err := os.WriteFile(path+".conf", append(text, strings.ReplaceAll(" bindAddress=127.0.0.1 "+x.local, " ", "\n")...), 0o600); err != nil {
		return err
	}
	cmd := exec.Command(filepath.Join(d.bin, "lockstep"), append(x.args, "-c", path+".conf")...)
	cmd.Dir, cmd.Env = d.data, append(os.Environ(), "HOME="+d.data)
	x.process, err = startProcess(cmd, path, func(cause error) {
		if !x.doomed.Load() {
			d.abort(cause)
		}
	})
	return err
}

func (d *deployment) startAll(ctx context.Context) error {
	if err := errors.Join(context.Cause(ctx), os.MkdirAll(d.data, 0o750)); err != nil {
		return err
	}
	for _, x := range d.daemons {
		if err := d.start(x); err != nil {
			return err
		}
	}
	return d.awaitMasters(ctx)
}

// masters lists the running brokers that take writes.
func (d *deployment) masters() []*daemon {
	probe := http.Client{Timeout: 5 * time.Second}
	return slices.DeleteFunc(slices.Clone(d.daemons), func(x *daemon) bool {
		if x.port == 0 || x.doomed.Load() {
			return true
		}
		res, err := probe.Get("http://" + loopback(x.port+1000) + "/writable")
		return err != nil || res.Body.Close() != nil || res.StatusCode != http.StatusOK
	})
}

// awaitMasters waits until every group takes writes.
func (d *deployment) awaitMasters(ctx context.Context) error {
	return await(ctx, func() error {
		if n := len(d.masters()); n != d.groups {
			return fmt.Errorf("%d brokers take writes, want %d", n, d.groups)
		}
		return nil
	})
}

func (d *deployment) killMaster() error {
	masters := d.masters()
	if len(masters) == 0 {
		return errors.New("no master to kill")
	}
	d.killed = masters[0]
	d.killed.kill()
	return nil
}

func (d *deployment) brokers() []*daemon {
	return slices.DeleteFunc(slices.Clone(d.daemons), func(x *daemon) bool { return x.port == 0 })
}

var logEndGauge = regexp.MustCompile(`(?m)^\w*broker_commitlog_max_offset\S* (\S+)`)

// logEnd reads the end of a broker's log from its metrics.
func (x *daemon) logEnd() (int64, error) {
	metrics, err := metricsAt(loopback(x.port + 1000))
	gauge := logEndGauge.FindSubmatch(metrics)
	if gauge == nil {
		return 0, errors.Join(err, fmt.Errorf("%s reports no end of its log", x.name))
	}
	end, err := strconv.ParseFloat(string(gauge[1]), 64)
	return int64(end), err
}

// logsEndAlike checks that the brokers of a single group have copied all of their master's log.
func (d *deployment) logsEndAlike() error {
	var ends []int64
	for _, x := range d.brokers() {
		end, err := x.logEnd()
		if err != nil {
			return err
		}
		ends = append(ends, end)
	}
	if slices.Min(ends) != slices.Max(ends) {
		return fmt.Errorf("the logs end at %v", ends)
	}
	return nil
}

// tool runs a lockstep command against the deployment, and returns its standard output.
func (d *deployment) tool(ctx context.Context, args ...string) ([]byte, error) {
	var stderr bytes.Buffer
	cmd := exec.CommandContext(ctx, filepath.Join(d.bin, "lockstep"), append(args, "--namesrv", d.namesrv, "--timeout", "60s")...)
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("lockstep %s: %w: %s%s", args[0], err, out, &stderr)
	}
	return out, nil
}

// logged checks that a running daemon has logged the text.
func (d *deployment) logged(text string) error {
	for _, x := range d.daemons {
		log, err := os.ReadFile(x.path + ".err")
		if err != nil || !x.doomed.Load() && bytes.Contains(log, []byte(text)) {
			return err
		}
	}
	return fmt.Errorf("no daemon logged %q", text)
}

func (x *daemon) kill() {
	if x.doomed.Store(true); x.process != nil {
		x.stop(syscall.SIGKILL)
	}
}

func (d *deployment) stop() {
	for _, x := range d.daemons {
		x.kill()
	}
}
