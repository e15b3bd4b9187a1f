package costs

import (
	"bytes"
	"slices"
	"strconv"

	pb "github.com/apache/rocketmq-clients/golang/v5/protocol/v2"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"lockstep/node/wire"
	"lockstep/node/wire/acl"
)

type (
	field   = protoreflect.FieldDescriptor
	message = protoreflect.Message
)

// method makes the calls of one gRPC method.
type method struct{ protoreflect.MethodDescriptor }

// grpcRequests has every method of RocketMQ's service, served or not.
func grpcRequests() (all []request) {
	methods := pb.File_apache_rocketmq_v2_service_proto.Services().ByName("MessagingService").Methods()
	for n := range methods.Len() {
		m := method{methods.Get(n)}
		all = append(all, request{name: "grpc/" + string(m.Name()), addr: lookupAddr, variants: m.variants(),
			ordinary: func(f *fixtures, i int) frame { return m.frame(f, m.usual(f, i), nil) }})
	}
	return all
}

func (m method) usual(f *fixtures, i int) message {
	out := must(protoregistry.GlobalTypes.FindMessageByName(m.Input().FullName())).New()
	fillUsual(out, "", f, i)
	return out
}

// frame is the call as a host presents it. edit may be nil.
func (m method) frame(f *fixtures, in message, edit func(*wire.Call)) frame {
	const date = "20270101T000000Z"
	call := wire.Call{Method: wire.Method(m.Name()), ClientID: "x", DateTime: date, Authorization: acl.NewSigner(userName, acl.Secret(f.secret)).Authorization(date)}
	if edit != nil {
		edit(&call)
	}
	return call.Frame(0, must(proto.Marshal(in.Interface())))
}

// usualMessages are the inner messages that an ordinary call has.
var usualMessages = []protoreflect.Name{"topic", "topics", "group", "message_queue", "broker", "messages", "system_properties", "entries",
	"invisible_duration", "long_polling_timeout", "settings", "publishing"}

// fillUsual sets the fields that have a usual value. A resource's name depends on the field that holds it.
func fillUsual(m message, holder protoreflect.Name, f *fixtures, i int) {
	fields := m.Descriptor().Fields()
	for n := range fields.Len() {
		fd := fields.Get(n)
		name := string(fd.Name())
		if name == "name" {
			name = map[protoreflect.Name]string{"topic": "topic", "topics": "topic", "group": "group", "broker": "brokername"}[holder]
		}
		switch {
		case fd.Message() != nil && slices.Contains(usualMessages, fd.Name()):
			fillUsual(inner(m, fd), fd.Name(), f, i)
		case fd.IsList(), fd.Message() != nil:
		case fd.Kind() == protoreflect.BytesKind:
			m.Set(fd, protoreflect.ValueOfBytes([]byte("body")))
		case fd.Kind() == protoreflect.StringKind && usualText(name, f, i) != "":
			m.Set(fd, protoreflect.ValueOfString(usualText(name, f, i)))
		case usualNumber(name) != 0:
			m.Set(fd, number(fd, usualNumber(name)))
		}
	}
}

// inner is the message in a field, or the first of its list.
func inner(m message, fd field) message {
	if !fd.IsList() {
		return m.Mutable(fd).Message()
	}
	list := m.Mutable(fd).List()
	if list.Len() == 0 {
		return list.AppendMutable().Message()
	}
	return list.Get(0).Message()
}

// number is a scalar of the field's kind.
func number(fd field, n int64) protoreflect.Value {
	narrow := int32(max(min(n, 1<<31-1), -1<<31))
	switch fd.Kind() {
	case protoreflect.BoolKind:
		return protoreflect.ValueOfBool(true)
	case protoreflect.EnumKind:
		return protoreflect.ValueOfEnum(protoreflect.EnumNumber(narrow))
	case protoreflect.Int32Kind:
		return protoreflect.ValueOfInt32(narrow)
	case protoreflect.FloatKind:
		return protoreflect.ValueOfFloat32(float32(n))
	}
	return protoreflect.ValueOfInt64(n)
}

// change is a variant that edits the message which holds the last field of a path.
func (m method) change(path []field, how string, sizes []int64, edit func(holder message, f *fixtures, i int, size int64)) variant {
	name := ""
	for _, fd := range path {
		name += "." + string(fd.Name())
	}
	return variant{name: "message" + name + " " + how, sizes: sizes, make: func(f *fixtures, i int, size int64) frame {
		root := m.usual(f, i)
		holder := root
		for _, fd := range path[:len(path)-1] {
			holder = inner(holder, fd)
			fillUsual(holder, fd.Name(), f, i)
		}
		edit(holder, f, i, size)
		return m.frame(f, root, nil)
	}}
}

func (m method) variants() []variant {
	metadata := func(name string, set func(c *wire.Call, text string)) variant {
		return variant{name: "metadata " + name, sizes: headerLengths[5:], make: func(f *fixtures, i int, size int64) frame {
			return m.frame(f, m.usual(f, i), func(c *wire.Call) { set(c, letters(i, int(size))) })
		}}
	}
	unknown := func(name string, sizes []int64, fields func(size int) []byte) variant {
		return variant{name: name, sizes: sizes, make: func(f *fixtures, i int, size int64) frame {
			in := m.usual(f, i)
			in.SetUnknown(fields(int(size)))
			return m.frame(f, in, nil)
		}}
	}
	const unused protowire.Number = 1000
	return append(m.variantsBelow(nil, m.Input()),
		metadata("client id", func(c *wire.Call, text string) { c.ClientID = text }),
		metadata("language", func(c *wire.Call, text string) { c.Language = text }),
		metadata("date", func(c *wire.Call, text string) { c.DateTime = text }),
		unknown("unknown field", bodyLengths, func(size int) []byte {
			return protowire.AppendBytes(protowire.AppendTag(nil, unused, protowire.BytesType), make([]byte, size))
		}),
		unknown("unknown depth", counts, func(size int) []byte {
			return append(bytes.Repeat(protowire.AppendTag(nil, unused, protowire.StartGroupType), size), bytes.Repeat(protowire.AppendTag(nil, unused, protowire.EndGroupType), size)...)
		}))
}

func (m method) variantsBelow(above []field, of protoreflect.MessageDescriptor) (all []variant) {
	for n := range of.Fields().Len() {
		fd := of.Fields().Get(n)
		path := append(slices.Clone(above), fd)
		switch {
		case fd.IsList() || fd.IsMap():
			all = append(all, m.change(path, "many", counts, func(holder message, f *fixtures, i int, size int64) { fillMany(holder, fd, f, i, int(size)) }))
		case fd.Kind() == protoreflect.StringKind:
			all = append(all, m.textVariants(path)...)
		case fd.Kind() == protoreflect.BytesKind:
			all = append(all, m.bodyVariants(path)...)
		case fd.Message() == nil:
			set := func(holder message, _ *fixtures, _ int, size int64) { holder.Set(fd, number(fd, size)) }
			all = append(all, m.change(path, "large", values, set), m.change(path, "negative", lowest, set))
		}
		if fd.Message() != nil && !fd.IsMap() {
			all = append(all, m.variantsBelow(path, fd.Message())...)
		}
	}
	return all
}

func (m method) textVariants(path []field) (all []variant) {
	fd, lengths := path[len(path)-1], bodyLengths[4:] // the variant with an unknown field is as long as a call can be
	if m.Name() == protoreflect.Name(wire.MethodSendMessage) {
		lengths = bodyLengths[1:]
	}
	for _, fill := range fillingsOf(string(fd.Name())) {
		all = append(all, m.change(path, fill.name, lengths, func(holder message, _ *fixtures, i int, size int64) {
			holder.Set(fd, protoreflect.ValueOfString(fill.text(i, int(size))))
			if filter, ok := holder.Interface().(*pb.FilterExpression); ok && fill.sql {
				filter.Type = pb.FilterType_SQL
			}
		}))
	}
	return all
}

func (m method) bodyVariants(path []field) []variant {
	fd := path[len(path)-1]
	compressed := m.change(path, "compressed", inflatedSizes, func(holder message, _ *fixtures, _ int, size int64) {
		holder.Set(fd, protoreflect.ValueOfBytes(compressedZeros(size, true)))
		if sent, ok := holder.Interface().(*pb.Message); ok {
			sent.SystemProperties.BodyEncoding = pb.Encoding_GZIP
		}
	})
	compressed.inflates = true
	return []variant{compressed, m.change(path, "long", bodyLengths, func(holder message, _ *fixtures, _ int, size int64) {
		holder.Set(fd, protoreflect.ValueOfBytes(make([]byte, size)))
	})}
}

// fillMany gives a list or a map different elements, where its type allows that. It adds them in
// encoded form, because appending millions of elements by reflection would take most of the test's time.
func fillMany(holder message, fd field, f *fixtures, i, count int) {
	holder.Clear(fd)
	first := i * count
	if fd.Message() == nil && fd.Kind() != protoreflect.StringKind { // a packed list of ones
		holder.SetUnknown(appendField(nil, fd.Number(), bytes.Repeat([]byte{1}, count)))
		return
	}
	all := appendElement(nil, holder, fd, f, first)
	if bytes.Equal(all, appendElement(nil, holder, fd, f, first+1)) {
		holder.SetUnknown(bytes.Repeat(all, count))
		return
	}
	for n := first + 1; n < first+count; n++ {
		all = appendElement(all, holder, fd, f, n)
	}
	holder.SetUnknown(all)
}

func appendField(b []byte, n protowire.Number, content []byte) []byte {
	return protowire.AppendBytes(protowire.AppendTag(b, n, protowire.BytesType), content)
}

// appendElement appends the n-th element of a map of texts, or of a list of texts or messages.
func appendElement(b []byte, holder message, fd field, f *fixtures, n int) []byte {
	text := strconv.AppendInt(append(make([]byte, 0, 24), 'e'), int64(n), 10)
	switch {
	case fd.IsMap():
		const key, value = 1, 2
		return appendField(b, fd.Number(), appendField(appendField(make([]byte, 0, 64), key, text), value, text))
	case fd.Message() == nil:
		return appendField(b, fd.Number(), text)
	}
	element := holder.NewField(fd).List().NewElement().Message()
	fillUsual(element, fd.Name(), f, n)
	switch e := element.Interface().(type) {
	case *pb.Resource:
		e.Name = string(text)
	case *pb.SubscriptionEntry:
		e.Topic.Name = string(text)
	}
	return appendField(b, fd.Number(), must(proto.Marshal(element.Interface())))
}
