package core

import (
	"encoding/binary"
	"fmt"
	"strconv"
	"testing"
	"time"

	"lockstep/internal/feature"
	"lockstep/node/broker/internal/metadata"
	"lockstep/node/wire"
	"lockstep/storage"
	"lockstep/storage/vfs"
)

// newStartedBench has a group that has begun four old queues at 2, 1, 0 and 3, and has not read the messages since.
func newStartedBench(t *testing.T, level feature.Level) *bench {
	o := benchOptions()
	o.YoungTopicBytes = 1
	h := newBench(t, o)
	if level > feature.Floor {
		h.raiseLevel()
	}
	h.topic("T", 4)
	h.pass(5 * time.Minute)
	h.sendToQueues(0, 1, 0, 3, 3, 3)
	h.join(2, "*").leave()
	h.sendToQueues(0, 1, 2, 0)
	return h
}

func TestStartMeansTheSameInBothForms(t *testing.T) {
	for name, then := range map[string]func(*bench){
		"at once":          func(*bench) {},
		"after a failover": (*bench).failOver,
		"after a restart":  func(h *bench) { h.reopen(time.Second) },
		"after a checkpoint": func(h *bench) {
			h.topic("other", 1)
			for range 3 {
				h.ok(h.send("other", 0, "", string(make([]byte, h.b.o.MappedFileSizeCommitLog/2))))
			}
			h.sameMeta()
			h.reopen(time.Second)
		},
		"with another filter at the newest level": func(h *bench) {
			h.raiseLevel()
			h.join(3, "a").leave()
			h.reopen(time.Second)
		},
		"with another filter at the floor": func(h *bench) {
			h.reopen(time.Second)
			h.join(3, "a").leave()
			h.reopen(time.Second)
		},
	} {
		for _, level := range []feature.Level{feature.Floor, feature.StartByLogOffset} {
			t.Run(fmt.Sprint(name, ", level ", level), func(t *testing.T) {
				h := newStartedBench(t, level)
				then(h)
				h.join(1, "*")
				h.wantStarts("G", "2", "1", "0", "3")
			})
		}
	}
}

func TestStartCostsOneEntryForAnyNumberOfQueues(t *testing.T) {
	logged := func(queues int32) int64 {
		h := newAgedBench(t)
		h.topic("T", queues)
		h.pass(5 * time.Minute)
		for id := range queues {
			h.sendToQueues(id)
		}
		before := h.b.log.End()
		h.join(2, "*")
		return int64(h.b.log.End() - before)
	}
	if few, many := logged(4), logged(100); many > few+8 {
		t.Fatalf("a start takes %d bytes of the log with 4 queues, and %d with 100", few, many)
	}
}

// queryDuringSearch asks a restarted broker whose disk does not answer the search for the start.
func queryDuringSearch(t *testing.T) (*bench, wire.Frame) {
	h := newStartedBench(t, feature.StartByLogOffset)
	h.reopen(time.Second)
	h.stuck = true
	h.join(1, "*")
	query := h.request(wire.ReqQueryConsumerOffset, &wire.QueryOffsetRequest{ConsumerGroup: "G", Topic: "T"}, nil)
	h.put(1, query)
	h.run()
	return h, query
}

func TestQueryWaitsUntilTheStartIsLocated(t *testing.T) {
	h, query := queryDuringSearch(t)
	if f := h.answer(1, query.Head.Opaque); f != nil {
		t.Fatalf("the query is answered before the search has ended: %+v", f.Head)
	}
	h.unstick()
	if got := extInt(t, h.ok(h.answer(1, query.Head.Opaque)), "offset"); got != "2" {
		t.Fatalf("the group starts at %s, want 2", got)
	}
}

func TestFailedSearchOfAStartIsRepeated(t *testing.T) {
	h, query := queryDuringSearch(t)
	for i, op := range h.held {
		if op.Kind == storage.OpSeek {
			h.held = append(h.held[:i], h.held[i+1:]...)
			h.b.DiskDone(h.now, &storage.Result{Op: op, Err: storage.ErrRange})
			break
		}
	}
	h.unstick()
	h.want(h.answer(1, query.Head.Opaque), wire.CodeSystemError, "find the consumer group's start")
	h.wantStarts("G", "2", "1", "0", "3")
}

func TestLagCountsFromTheStartAfterARestart(t *testing.T) {
	h := newStartedBench(t, feature.StartByLogOffset)
	h.commitOneway(1, 3)
	h.pass(h.b.o.CommitOffsetInterval)
	h.reopen(time.Second)
	h.wantLags(map[string]int64{"T": 3})
}

func TestQueueThatWasUnreadableAtTheStartBeginsAtItsFirstMessage(t *testing.T) {
	h := newAgedBench(t)
	halfOpen := topicHeader("T", 2)
	halfOpen.ReadQueueNums = 1
	h.ok(h.call(wire.ReqCreateTopic, halfOpen, nil))
	h.pass(5 * time.Minute)
	h.sendToQueues(1, 1)
	h.join(1, "*")
	h.topic("T", 2)
	h.wantStarts("G", "3", "0")
}

// An entry that points to the log's beginning looks older than the start.
func TestDamagedQueueEntryMovesNoStartForward(t *testing.T) {
	for entry := range 4 {
		t.Run(strconv.Itoa(entry), func(t *testing.T) {
			h := newStartedBench(t, feature.StartByLogOffset)
			h.restart(true, h.b.o)
			h.lead()
			const name = "consumequeue/T/0/00000000000000000000"
			units, err := vfs.ReadFile(h.fs, name)
			if err != nil {
				t.Fatal(err)
			}
			binary.BigEndian.PutUint64(units[20*entry:], 1)
			f, err := h.fs.Open(name)
			if err != nil {
				t.Fatal(err)
			}
			if _, err := f.WriteAt(units[:80], 0); err != nil {
				t.Fatal(err)
			}
			h.join(1, "*")
			if got := h.b.metadata.StartOf(metadata.OffsetKey{Group: "G", Topic: "T"}, 0); got != 2 {
				t.Fatalf("the group starts at %d, want 2", got)
			}
		})
	}
}
