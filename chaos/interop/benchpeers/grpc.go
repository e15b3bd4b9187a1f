package main

import (
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"lockstep/chaos/interop/javamq"
	"lockstep/chaos/interop/twin"
)

// grpc starts the system's proxy, and measures Apache's Go SDK through it.
func (t *trial) grpc(g *brokerGroup) {
	proxy := &twin.Member{Addr: "127.0.0.1:8081", Spec: javamq.Spec{Kind: javamq.Proxy, Home: filepath.Join(t.dir, "proxy"),
		Properties: []string{"namesrvAddr=" + javamq.NameServerAddr, "proxyGroups=broker-a"}}}
	defer proxy.Kill()
	if !t.check(twin.Eventually(t.ctx, func() error { return createPopTopic(g.master.Addr) })) || !t.check(proxy.Start(t.ctx, g.starter)) {
		return
	}
	time.Sleep(2 * time.Second) // the proxy learns the route
	begin := func(args ...string) running {
		return g.launch(t.ctx, t.sdkLoad, append(args, "--endpoint", proxy.Addr)...)
	}
	for range warmupSteps {
		t.must(begin("--duration", max(t.warmup/warmupSteps, time.Second).String())(false))
	}
	var r result
	used := t.using(append(g.pids(), proxy.Pid()), func() { r = t.must(begin("--duration", t.duration.String())(false)) })
	t.values[grpcRate], t.values[grpcCPU] = r.PerSecond, float64(used.cpu.Microseconds())/r.Messages
	end := begin("--producers", "4", "--pause", "20ms")
	time.Sleep(t.duration)
	g.master.Kill()
	t.values[grpcGap] = t.must(end(true)).LongestGapMillis
}

// warmupSteps are logged one by one, which shows whether the rate has stopped rising.
const warmupSteps = 5

func createPopTopic(master string) error {
	_, topicErr := twin.Call(master, twin.CreateTopic, twin.Fields{"topic": "Pop", "defaultTopic": "TBW102", "readQueueNums": "8", "writeQueueNums": "8", "perm": "6",
		"topicFilterType": "SINGLE_TAG", "order": "false", "attributes": "+message.type=NORMAL"}, nil)
	_, groupErr := twin.Call(master, twin.CreateGroup, nil, []byte(`{"groupName":"Pop"}`))
	_, routeErr := twin.Call(javamq.NameServerAddr, twin.GetRoute, twin.Fields{"topic": "Pop"}, nil)
	if err := errors.Join(topicErr, groupErr, routeErr); err != nil {
		return fmt.Errorf("create the topic and group Pop: %w", err)
	}
	return nil
}
