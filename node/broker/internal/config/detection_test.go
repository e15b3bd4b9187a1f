package config

import (
	"testing"
	"time"

	"lockstep/internal/properties"
)

func TestUnsetTimesFollowTheSetOnes(t *testing.T) {
	const ms = time.Millisecond
	type times struct{ beat, timeout, longest, suspect, streamBeat time.Duration }
	for text, want := range map[string]times{
		"":                                      {250 * ms, 1500 * ms, 10000 * ms, 1500 * ms, 250 * ms},
		"controllerHeartBeatTimeoutMills=10000": {1000 * ms, 10000 * ms, 0, 10000 * ms, 1666 * ms},
		"controllerHeartBeatTimeoutMills=3000":  {500 * ms, 3000 * ms, 0, 3000 * ms, 500 * ms},
		"brokerHeartbeatInterval=1000":          {1000 * ms, 6000 * ms, 10000 * ms, 6000 * ms, 1000 * ms},
		"brokerHeartbeatInterval=5000":          {5000 * ms, 10000 * ms, 10000 * ms, 10000 * ms, 1666 * ms},
		"haMaxTimeSlaveNotCatchup=15000":        {250 * ms, 1500 * ms, 10000 * ms, 0, 250 * ms},
		"haSendHeartbeatInterval=5000":          {250 * ms, 1500 * ms, 10000 * ms, 1500 * ms, 5000 * ms},
		"writeLease=off\nallAckInSyncStateSet=false\ninSyncReplicas=2": {1000 * ms, 10000 * ms, 0, 0, 5000 * ms},
	} {
		f, err := properties.Parse("broker.conf", []byte("brokerName=g\nbrokerAddr=h:1\nhaServerAddr=h:2\ncontrollerAddr=c:1\n"+text))
		if err != nil {
			t.Fatal(err)
		}
		o := DefaultOptions()
		if _, err := o.Configure(f); err != nil {
			t.Fatal(err)
		}
		got := times{o.BrokerHeartbeatInterval, o.ControllerHeartBeatTimeout, o.MaxHeartBeatTimeout, o.HASuspectSlave, o.HASendHeartbeatInterval}
		if err := o.Validate(); err != nil || got != want {
			t.Errorf("%q: %+v, want %+v: %v", text, got, want, err)
		}
	}
}
