package migrate

import (
	"maps"
	"net"
	"testing"
	"time"

	"lockstep/cmd/lockstep/internal/remoting"
	"lockstep/node/wire"
)

// javaBroker connects a signing client to a stand-in that, like RocketMQ, seals no answer.
func javaBroker(t *testing.T, answer func(request *wire.Head) wire.Frame) *brokerGroup {
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = ln.Close() })
	go func() {
		if conn, err := ln.Accept(); err == nil {
			serve(conn, answer)
		}
	}()
	client := &remoting.Client{Timeout: time.Minute, Credentials: func() (remoting.Credentials, error) {
		return remoting.Credentials{AccessKey: "root", SecretKey: "a-long-secret"}, nil
	}}
	conn, err := client.Dial(ln.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	g := &brokerGroup{conn: conn}
	t.Cleanup(g.close)
	return g
}

func serve(conn net.Conn, answer func(*wire.Head) wire.Frame) {
	defer func() { _ = conn.Close() }()
	decoder, chunk := wire.Decoder{Link: wire.Remoting}, make([]byte, 4096)
	var in []byte
	for n, err := conn.Read(chunk); err == nil; n, err = conn.Read(chunk) {
		in = append(in, chunk[:n]...)
		// The client reports a request that gets no answer.
		for request, used, _ := decoder.Decode(in); used > 0; request, used, _ = decoder.Decode(in) {
			in = in[used:]
			f := answer(&request.Head)
			f.Head.Sealed = false
			out, _ := wire.AppendFrame(nil, &f, wire.JSON)
			_, _ = conn.Write(out)
		}
	}
}

func TestRocketMQAcceptsTheSignature(t *testing.T) {
	for _, refusal := range []int32{wire.CodeNoPermission, wire.CodeSystemError} {
		g := javaBroker(t, func(h *wire.Head) wire.Frame {
			if h.Sealed || h.Code == wire.ReqListUsers {
				return wire.NewFailure(h, refusal, "check signature failed")
			}
			return wire.NewResponse(h, wire.CodeSuccess, nil, nil)
		})
		if _, err := g.get(wire.ReqGetBrokerConfig); err != nil {
			t.Error(err)
		}
		if _, err := g.get(wire.ReqListUsers); !remoting.HasCode(err, refusal) {
			t.Errorf("a true refusal became %v", err)
		}
	}
}

func TestQueuesThatTakeNoWritesAreCounted(t *testing.T) {
	g := javaBroker(t, func(h *wire.Head) wire.Frame {
		if h.Code == wire.ReqGetTopicStats {
			return wire.NewResponse(h, wire.CodeSuccess, nil, []byte(`{"offsetTable":{{"brokerName":"b","queueId":0,"topic":"T"}:{"maxOffset":3,"minOffset":0}}}`))
		}
		return wire.NewResponse(h, wire.CodeSuccess, &wire.OffsetResponse{Offset: map[int32]int64{wire.ReqGetMinOffset: 2, wire.ReqGetMaxOffset: 7}[h.Code]}, nil)
	})
	in := &inventory{
		topics:  map[string]wire.TopicConfig{"T": {ReadQueueNums: 2, WriteQueueNums: 1}},
		offsets: map[string]map[int32]int64{"T@G": {5: 4}}, // the topic once had more queues
		readers: map[string]map[string]reader{"T": {"G": {}}},
	}
	err := g.readQueues(in, []string{"T"})
	if want := (map[int32]bounds{0: {0, 3}, 1: {2, 7}, 5: {2, 7}}); err != nil || !maps.Equal(in.queues["T"], want) {
		t.Errorf("got %v, %v; want %v", in.queues["T"], err, want)
	}
}

func TestManyRequestsGetTheirOwnAnswers(t *testing.T) {
	const count = 300
	g := javaBroker(t, func(h *wire.Head) wire.Frame {
		if h.Sealed {
			return wire.NewFailure(h, wire.CodeNoPermission, "check signature failed")
		}
		return wire.NewFailure(h, h.Code, "")
	})
	var requests []wire.Frame
	for i := range int32(count) {
		requests = append(requests, wire.NewRequest(1000+i, 0, nil, nil))
	}
	answers, err := g.callAll(requests)
	if err != nil || len(answers) != count {
		t.Fatalf("%d answers, %v", len(answers), err)
	}
	for i, a := range answers {
		if !remoting.HasCode(a.Err, requests[i].Head.Code) {
			t.Fatalf("request %d got %v", i, a.Err)
		}
	}
}
