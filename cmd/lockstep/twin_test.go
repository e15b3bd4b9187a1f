//go:build daemons

package main

import (
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"go.yaml.in/yaml/v3"

	"lockstep/checker"
	"lockstep/node"
	"lockstep/node/broker"
	"lockstep/node/client"
	"lockstep/node/host"
	"lockstep/scenarios"
)

// twinFile is what real processes need of a drill file.
type twinFile struct {
	Settings map[string]string
	Duration time.Duration
	Faults   []struct {
		Crash, Pause string
		At, For      time.Duration
	}
}

// twinOutcome is what clients saw of the fault phase.
type twinOutcome struct {
	failovers int
	acks      []time.Duration // since the phase began
}

// resumes reports whether sends are acknowledged in the last seconds of the phase.
func (o *twinOutcome) resumes(phase time.Duration) bool {
	return slices.ContainsFunc(o.acks, func(at time.Duration) bool { return at > phase-4*time.Second && at <= phase })
}

func (o *twinOutcome) pause(phase time.Duration) (longest time.Duration) {
	last := time.Duration(0)
	for _, at := range append(slices.Sorted(slices.Values(o.acks)), phase) {
		if at > last && at <= phase {
			longest, last = max(longest, at-last), at
		}
	}
	return longest.Round(10 * time.Millisecond)
}

// TestDrillFilesPredictDaemons runs each file in the simulator, and with its settings and faults on real processes.
func TestDrillFilesPredictDaemons(t *testing.T) {
	paths, err := filepath.Glob("testdata/twins/*.yaml")
	if err != nil || len(paths) < 6 {
		t.Fatal(paths, err)
	}
	for _, path := range paths {
		t.Run(filepath.Base(path), func(t *testing.T) {
			var file twinFile
			text, err := os.ReadFile(path)
			noError(t, err)
			noError(t, yaml.Unmarshal(text, &file))
			setup, predicted := simulateTwin(t, path)
			seen := startTwin(t, setup, file.Settings).play(&file)
			phase := file.Duration
			t.Logf("simulated | real: failovers %d | %d, writes resume %v | %v, longest pause %v | %v",
				predicted.failovers, seen.failovers, predicted.resumes(phase), seen.resumes(phase), predicted.pause(phase), seen.pause(phase))
			if predicted.failovers != seen.failovers || predicted.resumes(phase) != seen.resumes(phase) {
				t.Error("the drill does not predict the daemons")
			}
		})
	}
}

func simulateTwin(t *testing.T, path string) (*scenarios.Setup, *twinOutcome) {
	drill, err := scenarios.Find(path)
	noError(t, err)
	run, report, err := scenarios.Execute(drill, 1, scenarios.RunOptions{})
	noError(t, err)
	if report.Verdict != scenarios.Pass {
		t.Fatalf("%s: %s", report.Verdict, report.Reason)
	}
	outcome := &twinOutcome{failovers: run.Failovers(scenarios.Ready) - run.Failovers(run.Healed)}
	for _, op := range run.Load.Ops {
		if op.Kind == checker.Send && op.Status == checker.Done {
			outcome.acks = append(outcome.acks, time.Duration(op.Return-scenarios.Ready))
		}
	}
	return &run.Setup, outcome
}

// twin is a cluster of real processes, and a client of it.
type twin struct {
	t       *testing.T
	files   []string // of the brokers
	brokers []*daemonProcess
	served  []int // how often each broker's process has begun to serve
	master  int
	client  *host.Node

	mu   sync.Mutex
	acks []time.Time
}

// startTwin takes only the mode and the numbers of nodes from the simulator.
func startTwin(t *testing.T, s *scenarios.Setup, settings map[string]string) *twin {
	file := func(kind string, lines ...string) string {
		for key, value := range settings {
			if known(kind, key) {
				lines = append(lines, key+"="+value)
			}
		}
		return write(t, append(lines, "bindAddress=127.0.0.1", "adminPort=-1")...)
	}
	addrs := func(n int, id string) (plain, named []string) {
		for i := range n {
			addr := join("127.0.0.1", ports(t, 1))
			plain, named = append(plain, addr), append(named, fmt.Sprintf("%s%d-%s", id, i, addr))
		}
		return plain, named
	}
	namesrvs, _ := addrs(s.Namesrvs, "")
	for _, addr := range namesrvs {
		launch(t, "namesrv", "-c", file("namesrv", "listenPort="+strings.TrimPrefix(addr, "127.0.0.1:"), "needWaitForService=false", "kvConfigPath="+t.TempDir()+"/kv"))
	}
	controllers, _ := addrs(s.Controllers, "")
	_, peers := addrs(s.Controllers, "n")
	for i := range controllers {
		launch(t, "controller", "-c", file("controller", fmt.Sprint("controllerDLegerSelfId=n", i), "controllerDLegerPeers="+strings.Join(peers, ";"),
			"controllerRPCAddrs="+strings.Join(controllers, ";"), "controllerStorePath="+t.TempDir(), "initialiseControllers=true"))
	}
	w := &twin{t: t, served: make([]int, s.Replicas), master: -1}
	_, members := addrs(s.Replicas, "n")
	for i := range s.Replicas {
		path := file("broker", "brokerName=g", "brokerIP1=127.0.0.1", fmt.Sprint("listenPort=", ports(t, 2)), "storePathRootDir="+t.TempDir(),
			"namesrvAddr="+strings.Join(namesrvs, ";"), "mappedFileSizeCommitLog=8388608")
		w.files = append(w.files, path)
		own := ""
		switch {
		case s.Mode == broker.ModeController:
			own = "controllerAddr=" + strings.Join(controllers, ";")
		case s.Mode == broker.ModeDLedger:
			own = fmt.Sprintf("enableDLegerCommitLog=true\ndLegerPeers=%s\ndLegerSelfId=n%d", strings.Join(members, ";"), i)
		case i > 0:
			own = fmt.Sprintf("brokerRole=SLAVE\nbrokerId=%d", i)
		}
		text, err := os.ReadFile(path)
		noError(t, err)
		noError(t, os.WriteFile(path, append(text, own...), 0o600)) // a later line wins
		w.brokers = append(w.brokers, launch(t, "broker", "-c", path))
	}
	w.connect(namesrvs)
	return w
}

func (w *twin) connect(namesrvs []string) {
	o := client.DefaultOptions()
	o.NamesrvAddrs, o.ClientID, o.ProducerGroup, o.CreateTopicIfAbsent = namesrvs, "twin@1", "twin", true
	m, err := client.New(o)
	noError(w.t, err)
	w.client, err = host.Start(host.Options{Name: "client", Machine: m, App: w, Log: slog.New(slog.DiscardHandler)})
	noError(w.t, err)
	w.t.Cleanup(w.client.Stop)
	const warmUp = 100 // acknowledgements, in which the slaves join too
	until(w.t, "sends are acknowledged", func() bool {
		w.send()
		w.mu.Lock()
		defer w.mu.Unlock()
		joined := 0
		for _, b := range w.brokers {
			joined += strings.Count(b.text(), "msg=SlaveJoined")
		}
		return len(w.acks) >= warmUp && joined >= len(w.brokers)-1
	})
}

// Turn implements host.App.
func (w *twin) Turn(_ node.Now, m node.Machine) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, out := range m.(*client.Client).Take() {
		if out.Status == client.Done {
			w.acks = append(w.acks, time.Now())
		}
	}
	return false
}

// Deadline implements host.App.
func (w *twin) Deadline() node.Time { return node.Never }

func (w *twin) send() {
	noError(w.t, w.client.Call(w.t.Context(), func(now node.Now, m node.Machine) {
		_, _ = m.(*client.Client).Send(now, client.Message{Topic: "T", Body: []byte("m")}) // a full queue is one more failed send
	}))
}

// followMaster reports whether another broker has begun to serve.
func (w *twin) followMaster() (failover bool) {
	for i, b := range w.brokers {
		if n := strings.Count(b.text(), "msg=Serving"); n > w.served[i] {
			failover = failover || w.master != i
			w.served[i], w.master = n, i
		}
	}
	return failover
}

func (w *twin) resolve(role string) (nodes []int) {
	for i := range w.brokers {
		if (i == w.master) == (role == "master") {
			nodes = append(nodes, i)
		}
	}
	if role == "slave" {
		return nodes[:1]
	}
	return nodes
}

// play sends 20 messages a second through the fault phase.
func (w *twin) play(file *twinFile) *twinOutcome {
	w.followMaster()
	outcome, began := &twinOutcome{}, time.Now()
	struck, ended := make([][]int, len(file.Faults)), make([]bool, len(file.Faults))
	tick := time.NewTicker(50 * time.Millisecond)
	defer tick.Stop()
	for now := time.Duration(0); now < file.Duration; now = (<-tick.C).Sub(began) {
		w.send()
		if w.followMaster() {
			outcome.failovers++
		}
		for k, f := range file.Faults {
			switch {
			case struck[k] == nil && now >= f.At:
				struck[k] = w.resolve(f.Crash + f.Pause)
				w.strike(struck[k], f.Crash != "")
			case struck[k] != nil && !ended[k] && f.For > 0 && now >= f.At+f.For:
				ended[k] = true
				w.repair(struck[k], f.Crash != "")
			}
		}
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, at := range w.acks {
		outcome.acks = append(outcome.acks, at.Sub(began))
	}
	return outcome
}

func (w *twin) strike(nodes []int, kill bool) {
	for _, i := range nodes {
		if kill {
			w.brokers[i].signal(syscall.SIGKILL)
		} else {
			w.brokers[i].signal(syscall.SIGSTOP)
		}
	}
}

func (w *twin) repair(nodes []int, killed bool) {
	for _, i := range nodes {
		if killed {
			w.brokers[i], w.served[i] = launch(w.t, "broker", "-c", w.files[i]), 0
		} else {
			w.brokers[i].signal(syscall.SIGCONT)
		}
	}
}
