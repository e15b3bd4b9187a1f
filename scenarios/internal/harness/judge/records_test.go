package judge

import (
	"testing"

	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/node/wire"
)

func TestOnlyReadsOfAChangedRecordMayBeStaleUntilItsGroupElects(t *testing.T) {
	const other = "broker-b"
	k, now, exempted := newRecords(), int64(0), 0
	k.exempt = func() { exempted++ }
	elect := func(group string, epoch ha.MasterEpoch) {
		now++
		k.committed(event.Event{Kind: event.Elected, At: now, Group: group, Broker: 1, Epoch: epoch}, false)
	}
	expect := func(when string, judged bool) {
		t.Helper()
		now++
		before := len(k.history[group])
		request := wire.NewRequest(wire.ReqGetReplicaInfo, 1, &wire.ReplicaInfoRequest{BrokerName: group}, nil)
		answer := wire.NewRequest(wire.CodeSuccess, 1, &wire.ReplicaInfoResponse{MasterBrokerID: 1, MasterEpoch: 1}, []byte("{}"))
		k.request("a1", 1, &request, now)
		k.answer("a1", 1, &answer, now)
		if got := len(k.history[group]) > before; got != judged {
			t.Errorf("%s: the read is judged: %v", when, got)
		}
	}
	elect(group, 1)
	elect(other, 1)
	expect("before a rollback", true)
	imageTaken := now
	elect(other, 2)
	k.rolledBack(imageTaken)
	expect("after a rollback that has lost only another group's election", true)
	k.committed(event.Event{Kind: event.SetAltered, At: now, Group: group, Broker: 1, Epoch: 1}, false)
	k.rolledBack(imageTaken)
	expect("after one that has lost a change of its set", false)
	elect(other, 3)
	expect("after another group's election", false)
	elect(group, 2)
	expect("after its own", true)
	if exempted != 2 {
		t.Errorf("%d exempt reads were counted, want 2", exempted)
	}
}
