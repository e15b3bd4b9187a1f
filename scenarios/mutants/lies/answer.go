package lies

import (
	"bytes"
	"reflect"
	"slices"

	pb "github.com/apache/rocketmq-clients/golang/v5/protocol/v2"
	"google.golang.org/protobuf/reflect/protoreflect"

	"lockstep/node/wire"
)

// answer is a decoded copy of a frame.
type answer struct {
	*kind
	code         int32
	remark       string
	header, body reflect.Value // invalid if the answer has none
	others       wire.Ext      // the fields that the header's type lacks
}

// decode reads a frame. The error says that the types of the kind do not fit it.
func (k *kind) decode(f *wire.Frame) (a *answer, err error) {
	a = &answer{kind: k, code: f.Head.Code, remark: f.Head.Remark, others: f.ExtFields()}
	if k.header != nil && (a.code == wire.CodeSuccess || slices.Contains(k.alsoWith, a.code) && len(a.others) > 0) {
		a.header = reflect.New(k.header).Elem()
		if err := wire.DecodeExt(a.others, a.header.Addr().Interface()); err != nil {
			return nil, err
		}
		known := keysOf(k.header)
		a.others = slices.DeleteFunc(slices.Clone(a.others), func(f wire.Field) bool { return slices.Contains(known, f.Key) })
	}
	if k.body != nil && len(f.Body) > 0 {
		a.body = reflect.New(k.body.of).Elem()
		err = k.body.decode(bytes.Clone(f.Body), a.body)
	}
	return a, err
}

func keysOf(header reflect.Type) (keys []string) {
	for _, f := range reflect.VisibleFields(header) {
		keys = append(keys, wireName(f))
	}
	return keys
}

// encode replaces the contents of a frame. It writes to nothing that the frame has pointed to.
func (a *answer) encode(f *wire.Frame) {
	f.Head.Code, f.Head.Remark, f.Body = a.code, a.remark, nil
	f.SetHeader(nil)
	if a.header.IsValid() {
		f.SetHeader(a.header.Addr().Interface())
	}
	if len(a.others) > 0 {
		fields := slices.Concat(f.ExtFields(), a.others)
		f.SetHeader(nil)
		f.Head.Ext = fields
	}
	if a.body.IsValid() {
		f.Body = a.kind.body.encode(a.body)
	}
}

// status is the code inside the answer to a gRPC call, or 0 if it has none.
func (a *answer) status() pb.Code {
	if a.body.IsValid() {
		for _, m := range messagesOf(a.body) {
			if s := m.(interface{ GetStatus() *pb.Status }).GetStatus(); s != nil {
				return s.GetCode()
			}
		}
	}
	return 0
}

func (a *answer) succeeded() bool {
	if a.method != "" {
		return a.status() == pb.Code_OK
	}
	return a.code == wire.CodeSuccess
}

func (a *answer) refused() bool {
	if a.method != "" {
		return a.status() != 0 && !a.succeeded()
	}
	return !a.succeeded()
}

// hasContent reports a success that differs from an empty one.
func (a *answer) hasContent() bool {
	blank := *a
	blank.empty()
	var full, empty wire.Frame
	a.encode(&full)
	blank.encode(&empty)
	return a.succeeded() && (!bytes.Equal(full.Body, empty.Body) || !slices.Equal(full.ExtFields(), empty.ExtFields()))
}

func (a *answer) empty() {
	switch {
	case a.method != "":
		a.onlyStatus(pb.Code_OK)
	case a.kind.body != nil:
		a.body = reflect.New(a.kind.body.of).Elem()
	case a.kind.header != nil:
		a.header = reflect.New(a.kind.header).Elem()
	}
}

func (a *answer) accept() {
	if a.method == "" {
		a.code, a.remark = wire.CodeSuccess, ""
	}
	if a.kind.header != nil && !a.header.IsValid() {
		a.header = reflect.New(a.kind.header).Elem()
	}
	a.empty()
}

// refuse takes a code of the remoting protocol, or the notFound of a gRPC method.
func (a *answer) refuse(code int32) {
	switch {
	case a.method != "" && code == wire.CodeSystemError:
		a.onlyStatus(pb.Code_INTERNAL_SERVER_ERROR)
		return
	case a.method != "":
		a.onlyStatus(pb.Code(code))
		return
	case code == wire.CodePullNotFound && a.body.IsValid(): // the consumer stays where it is
		a.header.Addr().Interface().(*wire.PullResponse).NextBeginOffset = a.body.Interface().([]message)[0].QueueOffset
	default:
		a.header = reflect.Value{}
	}
	a.code, a.remark, a.body = code, "the request has failed", reflect.Value{}
}

// onlyStatus replaces the messages of a gRPC answer by one that has a status alone.
func (a *answer) onlyStatus(code pb.Code) {
	m := a.output.New()
	m.Set(m.Descriptor().Fields().ByName("status"), protoreflect.ValueOfMessage((&pb.Status{Code: code, Message: code.String()}).ProtoReflect()))
	a.body = reflect.ValueOf(m.Interface())
	if a.kind.body.of.Kind() == reflect.Slice {
		a.body = copyOf(reflect.Append(reflect.Zero(a.kind.body.of), a.body))
	}
}
