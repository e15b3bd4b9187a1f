package replication

import (
	"strings"
	"testing"

	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/wire"
	"lockstep/storage"
)

func TestBytesOlderThanKnownEpochs(t *testing.T) {
	ms := &Master{log: newSlave(storage.Recovered{End: 100, Epochs: ha.Epochs{{Epoch: 5, Start: 99}}}).log}
	if why := ms.unlabelled(&wire.Replica{Kind: wire.ReplicaHello}); !strings.Contains(why, "no longer knows the epoch of") {
		t.Errorf("an empty slave is sent bytes that no frame can label: %q", why)
	}
}

func TestOnlyABrokerThatStartsOverMayMissTheEndOfARead(t *testing.T) {
	for reason, violates := range map[string]bool{"the master has expired this log": false, "": true} {
		sl := newSlave(storage.Recovered{})
		sl.env.Fx = new(node.Effects)
		sl.log.WantOrigin(testSegment, reason) // without a reason, the log only moves
		sl.log.SettleCut()
		ms := &Master{env: sl.env, log: sl.log, catchupReads: 1}
		func() {
			defer func() {
				if violation := recover(); (violation != nil) != violates {
					t.Errorf("reason %q: %v", reason, violation)
				}
			}()
			ms.checkCatchupReads()
		}()
	}
}
