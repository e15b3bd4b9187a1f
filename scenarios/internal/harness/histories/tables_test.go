package histories

import (
	"testing"

	"lockstep/internal/ha"
	"lockstep/scenarios/internal/harness/promise"
	"lockstep/scenarios/internal/harness/setup"
	"lockstep/storage"
	"lockstep/storage/vfs"
)

func TestTables(t *testing.T) {
	// Both brokers end with a log in which the topic has 4 queues, whatever a2 believes.
	believing := func(queues int32, check func(*promise.Watch) bool) func(*history) {
		return func(h *history) {
			h.startMaster().do(topicUpdate("Orders", 4))
			h.startBroker("a2").do(topicUpdate("Orders", queues))
			h.copyLog("a1", "a2")
			if !check(h.Promises) {
				h.t.Error("the judge has made no comparison")
			}
		}
	}
	withLog := func(w *promise.Watch) bool { return w.CheckTables("a2", promise.Derivations{}) }
	withMaster := func(w *promise.Watch) bool { return w.CheckReplica("a2", "a1", promise.Derivations{}) }
	checkpoint := func(offset int64) func(*history) {
		return func(h *history) {
			h.store("a1", offsetRecord(4))
			h.store("a1", asCheckpoint(offsetRecord(offset)))
			h.Promises.Log("a1")
		}
	}
	judgeAll(t, classic, []testCase{
		{"as in its log", accepted, believing(4, withLog)},
		{"not as in its log", "tables-differ", believing(5, withLog)},
		{"as at its master", accepted, believing(4, withMaster)},
		{"not as at its master", "replica-differs", believing(5, withMaster)},
		{"a checkpoint repeats a row", accepted, checkpoint(4)},
		{"a checkpoint changes a row", "checkpoint-differs", checkpoint(5)},
	})
}

func TestBeliefsAboutSends(t *testing.T) {
	loggedWith := func(property string) func(*history) {
		return func(h *history) {
			h.startMaster().do(relayed(sendRequest("Orders", "x"), "x", false))
			h.rewrite("a1", "__SEND", property)
			h.Promises.CheckBeliefs("a1")
		}
	}
	judgeAll(t, classic, []testCase{
		{"a remembered send has its mark", accepted, loggedWith("__SEND")},
		{"a remembered send lacks it", "marks-differ", loggedWith("__NONE")},
	})
}

// startPair starts a1 and a2, and a controller that has committed a set.
func (h *history) startPair(set ...ha.BrokerID) (master, slave *loneBroker) {
	master, slave = h.startBroker("a1"), h.startBroker("a2")
	for _, name := range []string{"a1", "a2"} {
		identity := storage.EncodeIdentity(setup.ClusterName, group, setup.NodeNumber(name))
		h.must(vfs.WriteAtomic(h.Disk(name), storage.NameIdentity, identity))
	}
	h.startController("c1", snapshot(5, controllerState(master.Status().Epoch, set...)))
	return master, slave
}

func TestBeliefsAboutRoles(t *testing.T) {
	const lone ha.BrokerID = 0 // the only member of the set that a lone broker knows
	judgeAll(t, twoReplicas, []testCase{
		{"a master counts on its set", accepted, func(h *history) {
			h.startPair(lone)
			h.Promises.CheckBeliefs("a1")
		}},
		{"a master lacks a member", "member-forgotten", func(h *history) {
			h.startPair(lone, 2)
			h.Promises.CheckBeliefs("a1")
		}},
		{"a slave has confirmed less", accepted, func(h *history) {
			master, _ := h.startPair(1)
			master.do(sendRequest("Orders", "x"))
			h.Promises.CheckBeliefs("a2")
		}},
		{"a slave has confirmed more", "confirmed-alone", func(h *history) {
			_, slave := h.startPair(1)
			slave.do(sendRequest("Orders", "x"))
			h.Promises.CheckBeliefs("a2")
		}},
	})
}
