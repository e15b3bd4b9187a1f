package habits

import (
	"net"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"lockstep/internal/ha"
	"lockstep/node/wire"
	"lockstep/storage"
)

const (
	topic      = "T"
	brokerName = "a"
	// oldGroup is the only group whose retry topic has a route. Tools find a group by that.
	oldGroup = "old"
	// firstOffset is the group's offset in each queue, until the client commits another.
	firstOffset int64 = 10
	// listenerCalled is the code of an entry in the log that is no request: the actor's listener has finished a message.
	listenerCalled int32 = -1
)

// server is a name server and a broker. It logs each request, and gives it the usual answer unless its code is withheld.
// Only observers answer pulls.
type server struct {
	namesrv, broker string
	storeHost       string // is in the records, and in no route

	mu       sync.Mutex
	queues   int32
	brokerID int64
	reroute  func(*wire.RouteData) // changes the topic's route; it may be nil
	members  []string              // of the group; a heartbeat adds its sender
	offset   int64
	withheld []int32
	log      []request
}

// request is an entry of a server's log.
type request struct {
	wire.Frame
	raw  []byte
	at   time.Time
	conn net.Conn
}

// newServer listens until the end of t.
func newServer(t *testing.T) (*server, error) {
	s := &server{queues: 1, offset: firstOffset}
	for _, addr := range []*string{&s.namesrv, &s.broker, &s.storeHost} {
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			return nil, err
		}
		t.Cleanup(func() { _ = listener.Close() })
		*addr = listener.Addr().String()
		go func() {
			for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
				go s.serve(conn)
			}
		}()
	}
	return s, nil
}

func (s *server) serve(conn net.Conn) {
	defer func() { _ = conn.Close() }()
	var in []byte
	for chunk := make([]byte, 4096); ; {
		f, used, err := wire.Decode(wire.Remoting, in)
		raw := in[:used]
		in = in[used:]
		switch {
		case err != nil:
			return
		case used == 0:
			n, err := conn.Read(chunk)
			if err != nil {
				return
			}
			in = append(in, chunk[:n]...)
		case !f.Head.Response():
			s.take(request{f, raw, time.Now(), conn})
		}
	}
}

func (s *server) take(r request) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.log = append(s.log, r)
	if !r.is(wire.ReqPull, listenerCalled) && !r.is(s.withheld...) {
		r.write(s.usualAnswer(r))
	}
}

// change runs f while the server takes no request.
func (s *server) change(f func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	f()
}

// withhold replaces the codes that get no answer.
func (s *server) withhold(codes ...int32) { s.change(func() { s.withheld = codes }) }

func (s *server) requests() []request {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.log
}

func (s *server) usualAnswer(r request) wire.Frame {
	var header, body any
	switch r.Head.Code {
	case wire.ReqGetRoute:
		if name := r.field("topic"); name != topic && name != "%RETRY%"+oldGroup {
			return r.response(wire.CodeTopicNotExist, nil, nil)
		}
		route := wire.RouteData{
			BrokerDatas: []wire.BrokerData{{BrokerName: brokerName, BrokerAddrs: map[int64]string{s.brokerID: s.broker}}},
			QueueDatas:  []wire.QueueData{{BrokerName: brokerName, Perm: wire.PermRead | wire.PermWrite, ReadQueueNums: s.queues, WriteQueueNums: s.queues}},
		}
		if s.reroute != nil {
			s.reroute(&route)
		}
		body = route
	case wire.ReqHeartbeat:
		if id := r.heartbeat().ClientID; !slices.Contains(s.members, id) {
			s.members = append(s.members, id)
		}
	case wire.ReqGetConsumerList:
		body = wire.ConsumerList{ConsumerIDs: s.members}
	case wire.ReqLockBatch:
		body = wire.LockBatchResponse{Locked: []wire.MessageQueue{firstQueue}}
	case wire.ReqQueryConsumerOffset, wire.ReqGetMaxOffset:
		header = wire.OffsetResponse{Offset: s.offset}
	case wire.ReqUpdateConsumerOffset:
		s.offset = max(r.number("commitOffset"), 0)
	case wire.ReqGetConsumeStats:
		body = wire.ConsumeStats{OffsetTable: map[wire.MessageQueue]wire.ConsumeOffset{firstQueue: {BrokerOffset: 99, ConsumerOffset: s.offset}}}
	case wire.ReqSendMessage, wire.ReqSendMessageV2:
		header = wire.SendMessageResponse{MsgID: s.messageID(), TraceOn: "false"}
	}
	if body == nil {
		return r.response(wire.CodeSuccess, header, nil)
	}
	return r.response(wire.CodeSuccess, header, wire.MarshalBody(body))
}

var firstQueue = wire.MessageQueue{BrokerName: brokerName, Topic: topic}

func (s *server) host() storage.Host {
	host, _ := storage.ParseHost(s.storeHost) // a listener's address is valid
	return host
}

// messageID names the store host, because a tool may dial the address in an id.
func (s *server) messageID() string { return storage.MessageID(s.host(), 0) }

// record is a stored message. Its log offset equals its queue offset.
func (s *server) record(offset int64, properties string) ([]byte, error) {
	draft := storage.Draft{Topic: topic, BornHost: s.host(), StoreHost: s.host(), Body: []byte("m"), Properties: []byte(properties)}
	prepared, err := storage.PrepareRecord(nil, &draft)
	if err != nil {
		return nil, err
	}
	record := make([]byte, prepared.Size())
	prepared.Place(record, offset, ha.LogOffset(offset), time.Now().UnixMilli())
	return record, nil
}

func (r request) is(codes ...int32) bool { return slices.Contains(codes, r.Head.Code) }

func (r request) field(name string) string {
	value, _ := r.ExtFields().Get(name)
	return value
}

// number is 0 for a field that is absent.
func (r request) number(name string) int64 {
	n, _ := strconv.ParseInt(r.field(name), 10, 64)
	return n
}

func (r request) heartbeat() (data wire.HeartbeatData) {
	_ = wire.UnmarshalBody(r.Body, &data) // without a client id the actor gets no queue, which fails its observer
	return data
}

// response is in the language JAVA, which every client reads.
func (r request) response(code int32, header any, body []byte) wire.Frame {
	f := wire.NewResponse(&r.Head, code, header, body)
	f.Head.Language = wire.LanguageJava
	return f
}

func (r request) fail(code int32) { r.write(r.response(code, nil, nil)) }

// write sends a frame on the request's connection, which the client may have closed.
func (r request) write(f wire.Frame) {
	if f.Head.Response() && r.Head.Oneway() {
		return
	}
	if out, err := wire.AppendFrame(nil, &f, wire.JSON); err == nil {
		_, _ = r.conn.Write(out)
	}
}

// notify sends a one-way request on the request's connection.
func (r request) notify(code int32, header any, body []byte) {
	f := wire.NewRequest(code, 1, header, body)
	f.Head.Language = wire.LanguageJava
	f.Head.Flag = wire.FlagOneway
	r.write(f)
}

func (r request) to(addr string) bool { return r.conn != nil && r.conn.LocalAddr().String() == addr }

// subVersion is that of a heartbeat's subscription to the topic, and 0 for other requests.
func (r request) subVersion() int64 {
	for _, consumer := range r.heartbeat().ConsumerDataSet {
		for _, subscription := range consumer.Subscriptions {
			if subscription.Topic == topic {
				return subscription.SubVersion
			}
		}
	}
	return 0
}
