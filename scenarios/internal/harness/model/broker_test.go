package model

import (
	"fmt"
	"testing"

	"lockstep/node/broker"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness/promise"
)

func TestEachRequestOfABrokerHasARow(t *testing.T) {
	requests := broker.Requests()
	for _, r := range requests {
		if row := brokers.rows[r.Code]; row == nil || row.Allows == nil {
			t.Errorf("the request %q has no row: add one to broker_rows.go", r.Name)
		}
	}
	if len(brokers.rows) != len(requests) {
		t.Errorf("the model has %d rows, and the broker %d", len(brokers.rows), len(requests))
	}
}

func TestSearchByTime(t *testing.T) {
	for name, c := range map[string]struct {
		stored []int64
		end    Span
		millis int64
		want   Span
	}{
		"between two messages":       {[]int64{10, 20, 30}, Span{3, 3}, 15, Span{1, 1}},
		"at a message":               {[]int64{10, 20, 30}, Span{3, 3}, 20, Span{1, 1}},
		"after the last":             {[]int64{10, 20, 30}, Span{3, 3}, 31, Span{3, 3}},
		"beyond what must be shown":  {[]int64{10, 20, 30}, Span{1, 3}, 30, Span{1, 2}},
		"where the clock has jumped": {[]int64{10, 30, 10, 30}, Span{4, 4}, 20, Span{1, 3}},
	} {
		q := queue{end: c.end}
		for offset, stored := range c.stored {
			q.Messages = append(q.Messages, promise.Message{Offset: int64(offset), Stored: stored})
		}
		if got := q.firstFrom(c.millis); got != c.want {
			t.Errorf("%s: allowed is %v, want %v", name, got, c.want)
		}
	}
}

func TestRefusalNeedsACauseAndExcludesSuccess(t *testing.T) {
	for _, c := range []struct {
		cause Fact
		code  int32
		right bool
	}{
		{Known(true), wire.CodeTopicNotExist, true},
		{Known(true), wire.CodeSuccess, false},
		{Known(true), wire.CodeSystemError, false},
		{Maybe(true), wire.CodeTopicNotExist, true},
		{Maybe(true), wire.CodeSuccess, true},
		{Known(false), wire.CodeTopicNotExist, false},
	} {
		x := &Exchange{process: &process{kind: newServer()}, Answer: &wire.Frame{Head: wire.Head{Code: c.code}}}
		x.RefusesIf(c.cause, wire.CodeTopicNotExist, "the topic does not exist")
		x.Succeeded()
		if (x.problem == "") != c.right {
			t.Errorf("cause %+v, code %d: problem %q", c.cause, c.code, x.problem)
		}
	}
}

func TestShareOfQueues(t *testing.T) {
	queues := []wire.MessageQueue{{QueueID: 0}, {QueueID: 1}, {QueueID: 2}}
	for _, c := range []struct{ mode, strategy, client, want string }{
		{wire.RequestModePull, byAverage, "a", "[0 1]"},
		{wire.RequestModePull, byAverage, "b", "[2]"},
		{wire.RequestModePull, byCircle, "a", "[0 2]"},
		{wire.RequestModePop, byAverage, "b", "[-1]"},
	} {
		var ids []int32
		for _, a := range share(&wire.AssignmentRequest{ClientID: c.client, StrategyName: c.strategy}, &wire.RequestMode{Mode: c.mode}, queues, []string{"a", "b"}) {
			ids = append(ids, a.Queue.QueueID)
		}
		if got := fmt.Sprint(ids); got != c.want {
			t.Errorf("%+v: got %s", c, got)
		}
	}
}
