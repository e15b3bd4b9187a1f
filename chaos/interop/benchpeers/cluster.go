package main

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"lockstep/chaos/interop/javamq"
)

const (
	controllerAddr = "127.0.0.1:9878"
	replicas       = 3
)

type daemon interface {
	Pid() int
	Kill()
}

type starter func(context.Context, javamq.Spec) (daemon, error)

func startRocketMQ(ctx context.Context, spec javamq.Spec) (daemon, error) {
	spec.JVMFlags = []string{"-XX:+UseG1GC", "-Xmx2g"}
	return javamq.Start(ctx, spec)
}

type process struct{ cmd *exec.Cmd }

// Pid returns the process id.
func (p process) Pid() int { return p.cmd.Process.Pid }

// Kill sends SIGKILL and waits for the exit.
func (p process) Kill() { _, _ = p.cmd.Process.Kill(), p.cmd.Wait() }

func (o options) startLockstep(ctx context.Context, spec javamq.Spec) (daemon, error) {
	verb := map[javamq.Kind]string{javamq.NameServer: "namesrv", javamq.Controller: "controller", javamq.Broker: "broker"}[spec.Kind]
	cmd := exec.CommandContext(ctx, o.lockstep, verb, "--log-level", "error")
	for _, p := range spec.Properties {
		cmd.Args = append(cmd.Args, "--set", p)
	}
	cmd.Env, cmd.Stderr = append(os.Environ(), "HOME="+spec.Home), os.Stderr
	return process{cmd}, cmd.Start()
}

// member is a daemon with the settings that both systems get.
type member struct {
	daemon
	addr string
	spec javamq.Spec
}

type cluster []*member

func newCluster(dir string) (c cluster) {
	add := func(kind javamq.Kind, addr string, properties ...string) {
		c = append(c, &member{addr: addr, spec: javamq.Spec{Kind: kind, Home: filepath.Join(dir, strconv.Itoa(len(c))), Properties: properties}})
	}
	add(javamq.NameServer, javamq.NameServerAddr, "needWaitForService=false")
	add(javamq.Controller, controllerAddr, "controllerDLegerGroup=g", "controllerDLegerSelfId=n0", "controllerDLegerPeers=n0-"+controllerAddr)
	for i := range replicas {
		port := 20911 + 10*i
		add(javamq.Broker, fmt.Sprint("127.0.0.1:", port), fmt.Sprint("listenPort=", port), fmt.Sprint("haListenPort=", port+1),
			"brokerName=broker-a", "brokerIP1=127.0.0.1", "namesrvAddr="+javamq.NameServerAddr,
			"enableControllerMode=true", "controllerAddr="+controllerAddr, "brokerId=-1", "brokerRole=SLAVE",
			"flushDiskType=SYNC_FLUSH", "allAckInSyncStateSet=true", "totalReplicas=3", "inSyncReplicas=2", "minInSyncReplicas=2")
	}
	return c
}

// start runs the members that are down, and returns the master once all replicas are in sync.
func (c cluster) start(ctx context.Context, start starter) (*member, error) {
	for _, m := range c {
		if m.daemon == nil {
			d, err := start(ctx, m.spec)
			if err != nil {
				return nil, err
			}
			m.daemon = d
		}
	}
	var err error
	for end := time.Now().Add(3 * time.Minute); time.Now().Before(end) && ctx.Err() == nil; time.Sleep(100 * time.Millisecond) {
		var addr string
		addr, err = masterOfFullSet()
		for _, m := range c {
			if err == nil && m.addr == addr {
				return m, nil
			}
		}
	}
	return nil, errors.Join(errors.New("the group did not form"), err)
}

func (m *member) kill() {
	if m.daemon != nil {
		m.Kill()
		m.daemon = nil
	}
}

// masterOfFullSet asks the controller (code 1004).
func masterOfFullSet() (string, error) {
	conn, err := net.DialTimeout("tcp", controllerAddr, time.Second)
	if err != nil {
		return "", err
	}
	defer func() { _ = conn.Close() }()
	const request = `{"code":1004,"language":"GO","version":0,"opaque":1,"flag":0,"extFields":{"brokerName":"broker-a"}}`
	sizes := struct{ Frame, Header int32 }{int32(len(request) + 4), int32(len(request))}
	var head struct {
		ExtFields struct{ MasterAddress string }
	}
	var body struct{ SyncStateSet []int64 }
	err = errors.Join(conn.SetDeadline(time.Now().Add(5*time.Second)), binary.Write(conn, binary.BigEndian, sizes),
		binary.Write(conn, binary.BigEndian, []byte(request)), binary.Read(conn, binary.BigEndian, &sizes))
	answer := json.NewDecoder(io.LimitReader(conn, int64(sizes.Frame-4)))
	if err = errors.Join(err, answer.Decode(&head), answer.Decode(&body)); err == nil && len(body.SyncStateSet) < replicas {
		err = fmt.Errorf("the SyncStateSet is %v", body.SyncStateSet)
	}
	return head.ExtFields.MasterAddress, err
}

// usage is the sum over all daemons. Memory leaves out mapped files, which are page cache.
type usage struct {
	cpu       time.Duration
	memoryMiB float64
}

func (c cluster) usage() (u usage, err error) {
	for _, m := range c {
		stat, statErr := os.ReadFile(fmt.Sprintf("/proc/%d/stat", m.Pid()))
		status, statusErr := os.ReadFile(fmt.Sprintf("/proc/%d/status", m.Pid()))
		if err := errors.Join(statErr, statusErr); err != nil {
			return u, err
		}
		_, after, _ := strings.Cut(string(stat), ") ")
		_, anonymous, _ := strings.Cut(string(status), "RssAnon:")
		var user, system, kib int64
		if _, err := fmt.Sscan(strings.Join(strings.Fields(after)[11:13], " ")+anonymous, &user, &system, &kib); err != nil {
			return u, fmt.Errorf("%s has exited: %w", m.addr, err)
		}
		u.cpu += time.Duration(user+system) * 10 * time.Millisecond
		u.memoryMiB += float64(kib) / 1024
	}
	return u, nil
}
