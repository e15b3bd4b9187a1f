package proxy

import (
	"testing"
	"time"

	pb "github.com/apache/rocketmq-clients/golang/v5/protocol/v2"
	"google.golang.org/protobuf/proto"

	"lockstep/node/wire"
)

// newGrouplessRig has a proxy without proxyGroups, which follows no broker group yet. The topic does not exist.
func newGrouplessRig(t *testing.T, listed bool) *callRig {
	r := newCallRig(t, func(o *Options) { o.Groups, o.GRPCPort = nil, o.ListenPort+1 })
	r.queues = nil
	for session, addr := range r.addrs {
		if !listed && addr == "n1:1" {
			r.p.SessionDown(r.now, session, "reset")
		}
	}
	return r
}

// The clients of a restarted proxy go on with whichever call is next.
func TestAnyCallMayBeAProxysFirst(t *testing.T) {
	try := func(method wire.Method, request proto.Message) {
		for _, listed := range []bool{true, false} {
			r := newGrouplessRig(t, listed)
			r.begin(method, request)
			r.wait(90 * time.Second)
			if len(r.sent[alice]) == 0 {
				t.Errorf("%s has no answer; a broker group is listed: %v", method, listed)
			}
		}
	}
	for method, request := range sampleCalls() {
		try(method, request)
	}
	producer := &pb.Settings{PubSub: &pb.Settings_Publishing{Publishing: &pb.Publishing{}}}
	try(wire.MethodTelemetry, &pb.TelemetryCommand{Command: &pb.TelemetryCommand_Settings{Settings: producer}})
}

func TestConsumerSettingsWaitForABrokerGroup(t *testing.T) {
	r := newGrouplessRig(t, false)
	r.begin(wire.MethodTelemetry, sampleCalls()[wire.MethodTelemetry])
	r.wait(5 * time.Second)
	if len(r.sent[alice]) > 0 {
		t.Fatalf("answered without a broker group: %v", r.sent[alice])
	}
	r.pass(2 * time.Second) // a name server lists the group meanwhile
	if got, _ := heard[pb.TelemetryCommand](r); len(got) != 1 || got[0].GetSettings() == nil {
		t.Errorf("got %v, want the settings", got)
	}
}
