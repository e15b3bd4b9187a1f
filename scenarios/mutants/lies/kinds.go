package lies

import (
	"reflect"
	"slices"
	"sync"

	pb "github.com/apache/rocketmq-clients/golang/v5/protocol/v2"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"lockstep/internal/invariant"
	"lockstep/node/broker"
	"lockstep/node/controller"
	"lockstep/node/namesrv"
	"lockstep/node/proxy"
	"lockstep/node/wire"
	"lockstep/node/wire/acl"
	"lockstep/scenarios/internal/harness/setup"
)

// request is a row of a server's dispatch table.
type request struct {
	server string
	code   int32
	method wire.Method // of a gRPC call
}

// kind is a kind of answer.
type kind struct {
	name string
	request
	types
	output protoreflect.MessageType // of a gRPC call
}

// server is a dispatch table, with the types of its answers.
type server struct {
	name     string
	is       func(node string) bool
	requests []acl.Request
	answers  map[int32]types
}

var servers = sync.OnceValue(func() []server {
	proxyRows, proxyAnswers := relayed()
	return []server{
		{"broker", setup.IsBroker, broker.Requests(), brokerAnswers},
		{"namesrv", setup.IsNamesrv, namesrv.Requests(), namesrvAnswers},
		{"controller", setup.IsController, controller.Requests(), controllerAnswers},
		{"proxy", setup.IsProxy, proxyRows, proxyAnswers},
	}
})

// serverOf names the kind of a node. It is "" for a client.
func serverOf(node string) string {
	for _, s := range servers() {
		if s.is(node) {
			return s.name
		}
	}
	return ""
}

var kinds = sync.OnceValue(func() (all []*kind) {
	for _, s := range servers() {
		for _, row := range s.requests {
			t, known := s.answers[row.Code]
			invariant.That(known, "types.go lacks the %s's answer to %s", s.name, wire.RequestName(row.Code))
			usual := kind{name: s.name + "/" + wire.RequestName(row.Code), request: request{server: s.name, code: row.Code}, types: t}
			all = append(all, &usual)
			if v := t.variant; v != nil {
				all = append(all, &kind{name: usual.name + "+" + v.field, request: usual.request, types: *v})
			}
		}
	}
	for _, m := range proxy.Methods() {
		all = append(all, kindOfCall(m))
	}
	return all
})

// kindOfCall takes the answer's type from the service's definition.
func kindOfCall(m wire.Method) *kind {
	d := pb.File_apache_rocketmq_v2_service_proto.Services().ByName("MessagingService").Methods().ByName(protoreflect.Name(m))
	output, err := protoregistry.GlobalTypes.FindMessageByName(d.Output().FullName())
	invariant.That(err == nil, "the answer of %s: %v", m, err)
	t := types{body: protobuf(reflect.TypeOf(output.New().Interface()), d.IsStreamingServer()), notFound: int32(callNotFound[m])}
	return &kind{name: "grpc/" + string(m), request: request{"proxy", wire.ReqCall, m}, types: t, output: output}
}

// relayed stands for the proxy's table of remoting requests, which it does not have: it passes on what it gets.
func relayed() (rows []acl.Request, answers map[int32]types) {
	answers = map[int32]types{}
	for _, code := range slices.Concat(proxyLookups, proxyRelays) {
		rows, answers[code] = append(rows, acl.Request{Code: code}), brokerAnswers[code]
	}
	for _, code := range proxyLookups {
		t := namesrvAnswers[code]
		t.variant = nil // a proxy refuses a watch
		answers[code] = t
	}
	return rows, answers
}
