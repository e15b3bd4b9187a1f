package health

import (
	"strings"
	"testing"
)

func groupOfThree() *Broker {
	return &Broker{ID: 1, Mode: ModeController, Epoch: 2, Master: &Master{Timeout: 3000, Expected: 3, Floor: 2, AllAck: true,
		Replicas: []Replica{{ID: 2, Connected: true, InSync: true}, {ID: 3, Connected: true, InSync: true}}}}
}

func TestAssess(t *testing.T) {
	for _, c := range []struct {
		want   Verdict // with a part of the reason
		change func(*Master)
	}{
		{Verdict{Healthy, CauseNone, "3 replicas"}, func(m *Master) { m.Replicas = append(m.Replicas, Replica{ID: 4, Learner: true, Lag: 9000}) }},
		{Verdict{Healthy, CauseNone, "one replica"}, func(m *Master) { m.Expected, m.Floor, m.Replicas = 1, 1, nil }},
		{Verdict{Healthy, CauseNone, "do not wait"}, func(m *Master) { m.AllAck, m.Acks = false, 1 }},
		{Verdict{Slow, CauseReplicaLag, "/3"}, func(m *Master) { m.Replicas[1].Lag = 1000 }},
		{Verdict{Slow, CauseMasterDisk, "1.5s"}, func(m *Master) { m.DiskWait = 1500 }},
		{Verdict{Degraded, CauseReplicaDown, "1 of totalReplicas=3"}, func(m *Master) { m.Replicas = m.Replicas[:1] }},
		{Verdict{Degraded, CauseReplicaLag, "out of sync"}, func(m *Master) { m.Replicas[0].InSync = false }},
		{Verdict{Degraded, CauseReplicaDisk, "/2"}, func(m *Master) { m.Replicas[0].Impaired = true }},
		{Verdict{Degraded, CauseReplicaDisk, "takes 5s"}, func(m *Master) { m.Replicas[0].InSync, m.Replicas[0].DiskWait = false, 5000 }},
		{Verdict{Degraded, CauseReplicaLink, "takes 400ms"}, func(m *Master) { m.Replicas[0].InSync, m.Replicas[0].RoundTrip = false, 400 }},
		{Verdict{Degraded, CauseReplicaLink, "not answered"}, func(m *Master) { m.Replicas[0].InSync, m.Replicas[0].Silence = false, 2000 }},
		{Verdict{Healthy, CauseNone, "3 replicas"}, func(m *Master) { m.Replicas[0].RoundTrip = 400 }},
		{Verdict{Slow, CauseReplicaDisk, "/3 has a slow disk"}, func(m *Master) { m.Replicas[1].Lag, m.Replicas[1].DiskWait = 1000, 900 }},
		{Verdict{Degraded, CauseUnelectable, "2 of 3"}, func(m *Master) { m.Replicas[0].Unelectable = true }},
		{Verdict{NoSafeSuccessor, CauseControllers, "no leading"}, func(m *Master) { m.ControllersLost = true }},
		{Verdict{NoSafeSuccessor, CauseReplicaDown, "needs 1"}, func(m *Master) { m.Floor, m.Replicas = 1, nil }},
		{Verdict{NoSafeSuccessor, CauseReplicaDown, "needs 2"}, func(m *Master) { m.AllAck, m.Acks, m.Replicas[0].Connected = false, 2, false }},
		{Verdict{Unwritable, CauseReplicaLag, "time out"}, func(m *Master) { m.Replicas[0].Lag = 3000 }},
		{Verdict{Unwritable, CauseReplicaDown, "need 2"}, func(m *Master) { m.Refusal, m.Replicas = "too few", nil }},
		{Verdict{Unwritable, CauseControllers, "refuses"}, func(m *Master) { m.Refusal, m.ControllersLost = "no lease", true }},
		{Verdict{Unwritable, CauseMasterDisk, "full"}, func(m *Master) { m.OutOfSpace = true }},
		{Verdict{Unwritable, CauseRefusing, "stopping"}, func(m *Master) { m.Refusal = "stopping" }},
	} {
		b := groupOfThree()
		c.change(b.Master)
		if got := Assess(b); got.State != c.want.State || got.Cause != c.want.Cause || !strings.Contains(got.Reason, c.want.Reason) {
			t.Errorf("got %+v, want %+v", got, c.want)
		}
	}
}

func TestTheNewestMasterDecides(t *testing.T) {
	stale, slave := &Broker{Epoch: 1, Master: &Master{Refusal: "no lease"}}, &Broker{Epoch: 2}
	if v := Assess(stale, groupOfThree(), stale, slave); v.State != Healthy {
		t.Errorf("beside a stale master: %+v", v)
	}
	if v := Assess(slave); v.Cause != CauseNoMaster {
		t.Errorf("without a master: %+v", v)
	}
}
