package costs

import (
	"reflect"
	"slices"
	"strconv"
	"strings"

	"lockstep/internal/fieldtrace"
	"lockstep/node/wire"
)

// shape is what a handler has been seen to decode.
type shape struct {
	code    int32
	headers []reflect.Type
	body    reflect.Type // nil if it has no JSON
	fields  []string     // that are looked up alone
}

func (s *shape) Header(t reflect.Type) {
	if !slices.Contains(s.headers, t) {
		s.headers = append(s.headers, t)
	}
}

func (s *shape) Body(t reflect.Type) {
	if s.body == nil {
		s.body = t
	}
}

func (s *shape) Field(key string) {
	isCredential := key == wire.AccessKeyField || key == wire.SignatureField || key == wire.SecurityTokenField
	if key != "" && !isCredential && !slices.Contains(s.fields, key) {
		s.fields = append(s.fields, key)
	}
}

// traced runs a machine's work on a fact. The client that has sent it may want to know what is decoded.
func traced(f fact, work func()) {
	if f.from != nil && f.from.other.client != nil && f.from.other.client.traced != nil {
		fieldtrace.To = f.from.other.client.traced
		defer func() { fieldtrace.To = nil }()
	}
	work()
}

// learnShape sends a request until its handler shows no further field. Each round gets further.
func learnShape(c *cluster, f *fixtures, addr string, code int32) *shape {
	s, k := &shape{code: code}, c.connect(addr)
	defer k.close()
	for known := -1; known < len(s.headers)+len(s.fields); {
		known = len(s.headers) + len(s.fields)
		request := s.draft(f, 0).frame()
		if s.body == nil {
			request.Body = []byte("{}")
		}
		k.traced = s
		k.ask(request)
	}
	return s
}

// isSend reports a request whose body is a message.
func (s *shape) isSend() bool {
	return slices.Contains(s.headers, reflect.TypeFor[wire.SendMessageRequest]())
}

// draft is a request whose fields can still be changed.
type draft struct {
	code    int32
	headers []reflect.Value
	body    reflect.Value // not valid without JSON
	fields  wire.Ext      // they replace those of the headers
	raw     []byte        // the body, if it is not nil
}

func (s *shape) draft(f *fixtures, i int) *draft {
	d := &draft{code: s.code}
	for _, t := range s.headers {
		d.headers = append(d.headers, usual(t, "", f, i))
	}
	if s.body != nil {
		d.body = usual(s.body, "", f, i)
	}
	d.pointAtFixtures(f, i)
	if s.isSend() {
		d.raw = []byte("body")
	}
	for _, key := range s.fields {
		changesRules := s.code >= wire.ReqCreateACL && s.code <= wire.ReqGetACL
		if text := usualText(key, f, i); text != "" && (key != "username" || !changesRules) && (key != "subject" || changesRules) {
			d.fields.Set(key, text)
		}
	}
	return d
}

// pointAtFixtures sets the fields whose names alone do not say what a handler accepts.
func (d *draft) pointAtFixtures(f *fixtures, i int) {
	at := must(wire.ParseOffsetMessageID(f.stored.MsgID)).Offset
	for _, v := range append(slices.Clone(d.headers), d.body) {
		if !v.IsValid() {
			continue
		}
		switch r := v.Addr().Interface().(type) {
		case *wire.PullRequest:
			r.SysFlag, r.QueueID = wire.PullSubscription|wire.PullSuspend|wire.PullCommitOffset, int32(i%2) // one queue is empty
		case *wire.SendBackRequest:
			r.Offset = at
		case *wire.ViewMessageRequest:
			r.Offset = at
		case *wire.BatchAckRequest:
			r.Acks[0].Token = f.token
		}
	}
}

func (d *draft) frame() frame {
	f := wire.NewRequest(d.code, 0, nil, d.raw)
	for _, h := range d.headers {
		typed := wire.NewRequest(d.code, 0, h.Addr().Interface(), nil)
		for _, field := range typed.ExtFields() {
			f.Head.Ext.Set(field.Key, field.Value)
		}
	}
	for _, field := range d.fields {
		f.Head.Ext.Set(field.Key, field.Value)
	}
	if d.raw == nil && d.body.IsValid() {
		f.Body = wire.MarshalBody(d.body.Interface())
	}
	return f
}

var wireNamesOf = map[reflect.Type][]string{}

// wireNames are the names of a struct's fields on the wire: "" for an embedded struct, "-" if it has none.
func wireNames(t reflect.Type) []string {
	if wireNamesOf[t] == nil {
		for f := range t.Fields() {
			name, _, _ := strings.Cut(f.Tag.Get("ext")+f.Tag.Get("json"), ",")
			if name == "" && !f.Anonymous {
				name = "-"
			}
			wireNamesOf[t] = append(wireNamesOf[t], name)
		}
	}
	return wireNamesOf[t]
}

// usual returns a value with usual fields, and one element in each list.
func usual(t reflect.Type, name string, f *fixtures, i int) reflect.Value {
	v := reflect.New(t).Elem()
	switch {
	case t.Kind() == reflect.String:
		v.SetString(usualText(name, f, i))
	case v.CanInt():
		v.SetInt(usualNumber(name))
	case t.Kind() == reflect.Slice:
		if one := usual(t.Elem(), name, f, i); !one.IsZero() {
			v.Set(reflect.Append(v, one))
		}
	case t.Kind() == reflect.Struct:
		for n, name := range wireNames(t) {
			if name != "-" {
				v.Field(n).Set(usual(v.Field(n).Type(), name, f, i))
			}
		}
	}
	return v
}

// place is a field at any depth of a header or body.
type place struct {
	path, name string
	of         reflect.Type
	// in calls set with the field of a value, and makes the lists, tables and pointers on the way.
	in func(root reflect.Value, f *fixtures, i int, set func(reflect.Value))
}

// below is the place that step finds inside p.
func (p place) below(suffix, name string, t reflect.Type, step func(v reflect.Value, f *fixtures, i int, set func(reflect.Value))) place {
	return place{p.path + suffix, name, t, func(root reflect.Value, f *fixtures, i int, set func(reflect.Value)) {
		p.in(root, f, i, func(v reflect.Value) { step(v, f, i, set) })
	}}
}

func rootPlace(t reflect.Type) place {
	return place{of: t, in: func(root reflect.Value, _ *fixtures, _ int, set func(reflect.Value)) { set(root) }}
}

// all lists p and the places inside it.
func (p place) all() []place {
	places, t := []place{p}, p.of
	var inner []place
	switch t.Kind() {
	case reflect.Struct:
		for n, name := range wireNames(t) {
			if name != "-" {
				inner = append(inner, p.below("."+name, name, t.Field(n).Type, func(v reflect.Value, _ *fixtures, _ int, set func(reflect.Value)) { set(v.Field(n)) }))
			}
		}
	case reflect.Pointer:
		inner = append(inner, p.below("", p.name, t.Elem(), func(v reflect.Value, f *fixtures, i int, set func(reflect.Value)) {
			v.Set(usual(t.Elem(), p.name, f, i).Addr())
			set(v.Elem())
		}))
	case reflect.Slice:
		inner = append(inner, p.below("[0]", p.name, t.Elem(), func(v reflect.Value, f *fixtures, i int, set func(reflect.Value)) {
			v.Set(reflect.Append(reflect.Zero(t), usual(t.Elem(), p.name, f, i)))
			set(v.Index(0))
		}))
	case reflect.Map:
		inner = append(inner, p.below("[key]", "entry", t.Elem(), func(v reflect.Value, f *fixtures, i int, set func(reflect.Value)) {
			entry := usual(t.Elem(), p.name, f, i)
			set(entry)
			v.Set(reflect.MakeMap(t))
			v.SetMapIndex(distinct(t.Key(), "key", f, i), entry)
		}))
	}
	for _, q := range inner {
		places = append(places, q.all()...)
	}
	return places
}

// distinct is the n-th of many different elements.
func distinct(t reflect.Type, name string, f *fixtures, n int) reflect.Value {
	v := usual(t, name, f, n)
	switch {
	case v.CanInt():
		v.SetInt(int64(n))
	case t.Kind() == reflect.String && v.Len() == 0:
		v.SetString("e" + strconv.Itoa(n))
	case t.Kind() == reflect.Struct:
		if queue := v.FieldByName("QueueID"); queue.IsValid() {
			queue.SetInt(int64(n % 16384))
		}
		if topic := v.FieldByName("Topic"); topic.IsValid() && n > 0 && t != reflect.TypeFor[wire.BatchAck]() {
			topic.SetString(topicName + strconv.Itoa(n))
		}
	}
	return v
}

// many fills a list or a table with different elements, which also differ from those of another i.
func many(v reflect.Value, name string, f *fixtures, i, count int) {
	t := v.Type()
	if t.Kind() == reflect.Slice {
		v.Set(reflect.MakeSlice(t, count, count))
	} else {
		v.Set(reflect.MakeMap(t))
	}
	for n := range count {
		element := distinct(t.Elem(), name, f, i*count+n)
		if t.Kind() == reflect.Slice {
			v.Index(n).Set(element)
		} else {
			v.SetMapIndex(distinct(t.Key(), "key", f, i*count+n), element)
		}
	}
}
