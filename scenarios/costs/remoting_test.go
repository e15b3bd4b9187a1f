package costs

import (
	"bytes"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"lockstep/node/broker"
	"lockstep/node/controller"
	"lockstep/node/namesrv"
	"lockstep/node/wire"
	"lockstep/node/wire/acl"
	"lockstep/storage"
)

// remotingRequests has every row of the dispatch tables. A proxy has no table: it relays those of
// brokers and name servers.
func remotingRequests(t *testing.T) (all []request) {
	for _, table := range []struct {
		daemon, addr, relayedAt string
		rows                    []acl.Request
	}{
		{"broker", brokerAddr, proxyAddr, broker.Requests()},
		{"namesrv", namesrvAddr, lookupAddr, namesrv.Requests()},
		{"controller", controllerAddr, "", controller.Requests()},
	} {
		for _, row := range table.rows {
			c := newCluster(t, false)
			s := learnShape(c, c.addFixtures(), table.addr, row.Code)
			r := request{name: fmt.Sprintf("%s/%d", table.daemon, row.Code), addr: table.addr, public: row.Right == acl.Public,
				ordinary: func(f *fixtures, i int) frame { return s.draft(f, i).frame() }, variants: s.variants()}
			all = append(all, r)
			if table.relayedAt != "" {
				r.name, r.addr = "proxy-"+r.name, table.relayedAt
				all = append(all, r)
			}
		}
	}
	return all
}

// change is a variant that edits a usual draft.
func (s *shape) change(name string, sizes []int64, sql bool, edit func(d *draft, f *fixtures, i int, size int64)) variant {
	return variant{name: name, sizes: sizes, make: func(f *fixtures, i int, size int64) frame {
		f = f.withSQL(sql)
		d := s.draft(f, i)
		edit(d, f, i, size)
		return d.frame()
	}}
}

func (s *shape) variants() (all []variant) {
	typed := map[string]bool{}
	for n, t := range s.headers {
		for _, p := range rootPlace(t).all() {
			typed[p.name] = true
			if isEnumeration(p.of) {
				all = append(all, s.longField(p.name))
				continue
			}
			all = append(all, s.variantsAt("header", p, headerLengths, func(d *draft) reflect.Value {
				d.fields = slices.DeleteFunc(d.fields, func(f wire.Field) bool { return f.Key == p.name })
				return d.headers[n]
			})...)
		}
	}
	for _, key := range s.fields {
		if !typed[key] {
			all = append(all, s.longField(key))
		}
	}
	junk := s.change("unknown field", headerLengths, false, func(d *draft, _ *fixtures, i int, size int64) { d.fields.Set("unknown", letters(i, int(size))) })
	junk.unread = true
	switch all = append(all, junk); {
	case s.isSend():
		return append(all, s.messageVariants()...)
	case s.body != nil:
		for _, p := range rootPlace(s.body).all() {
			all = append(all, s.variantsAt("body", p, bodyLengths[1:], func(d *draft) reflect.Value { return d.body })...)
		}
		return append(all, s.textVariants()...)
	}
	lines := s.change("body of lines", bodyLengths, false, func(d *draft, _ *fixtures, i int, size int64) { d.raw = []byte(list(1<<22, "%s=1\n")(i, int(size))) })
	lines.unread = true
	return append(all, lines)
}

// isEnumeration reports a number that a header spells as a name. The encoder knows no other values.
func isEnumeration(t reflect.Type) bool {
	return t.Kind() == reflect.Uint8 && t.Implements(reflect.TypeFor[fmt.Stringer]())
}

// longField puts a long text into a header field, whatever its type.
func (s *shape) longField(key string) variant {
	return s.change("field "+key+" long", headerLengths, false, func(d *draft, _ *fixtures, i int, size int64) {
		d.fields.Set(key, letters(i, int(size)))
	})
}

// variantsAt makes one field as long, as many or as large as it can be.
func (s *shape) variantsAt(part string, p place, lengths []int64, root func(*draft) reflect.Value) (all []variant) {
	add := func(how string, sizes []int64, sql bool, set func(v reflect.Value, f *fixtures, i int, size int64)) {
		all = append(all, s.change(part+p.path+" "+how, sizes, sql, func(d *draft, f *fixtures, i int, size int64) {
			p.in(root(d), f, i, func(v reflect.Value) { set(v, f, i, size) })
		}))
	}
	setNumber := func(v reflect.Value, _ *fixtures, _ int, size int64) {
		if v.CanInt() {
			bound := int64(1)<<(v.Type().Bits()-1) - 1
			v.SetInt(max(min(size, bound), -bound-1))
		} else {
			v.SetUint(uint64(size))
		}
	}
	switch zero := reflect.Zero(p.of); {
	case zero.Kind() == reflect.String:
		for _, fill := range fillingsOf(p.name) {
			add(fill.name, lengths, fill.sql, func(v reflect.Value, _ *fixtures, i int, size int64) { v.SetString(fill.text(i, int(size))) })
		}
	case zero.CanInt(), zero.CanUint():
		add("large", values, false, setNumber)
		add("negative", lowest, false, setNumber)
	case zero.Kind() == reflect.Bool:
		add("true", []int64{1}, false, func(v reflect.Value, _ *fixtures, _ int, _ int64) { v.SetBool(true) })
	case zero.Kind() == reflect.Slice, zero.Kind() == reflect.Map:
		add("many", counts, false, func(v reflect.Value, f *fixtures, i int, size int64) { many(v, p.name, f, i, int(size)) })
	}
	return all
}

// textVariants are what only the text of a JSON body can have.
func (s *shape) textVariants() []variant {
	appended := func(name string, sizes []int64, members func(size int) string) variant {
		v := s.change(name, sizes, false, func(d *draft, _ *fixtures, _ int, size int64) {
			body := wire.MarshalBody(d.body.Interface()) // a list at the top becomes invalid, which is an input too
			d.raw = slices.Concat(body[:len(body)-1], []byte(","+members(int(size))+"}"))
		})
		v.unread = strings.HasPrefix(name, "unknown")
		return v
	}
	all := []variant{
		appended("unknown text", bodyLengths, func(size int) string { return `"unknown":"` + letters(0, size) + `"` }),
		appended("unknown values", bodyLengths, func(size int) string {
			return `"unknown":[` + strings.Repeat("[0], ", size/10) + strings.Repeat(" ", size/2) + "]"
		}),
		appended("unknown depth", counts, func(size int) string { return `"unknown":` + strings.Repeat("[", size) + strings.Repeat("]", size) }),
	}
	for _, p := range rootPlace(s.body).all() {
		if p.of.Kind() != reflect.Slice || p.of.Elem().Kind() != reflect.Struct || p.path != "."+p.name {
			continue
		}
		all = append(all,
			appended("body"+p.path+" empty entries", counts, func(size int) string { return fmt.Sprintf("%q:[%s]", p.name, strings.Repeat("{},  ", size)) }),
			appended("body"+p.path+" references", bodyLengths, func(size int) string {
				entry := reflect.New(p.of.Elem()).Elem()
				for _, field := range entry.Fields() {
					if field.Kind() == reflect.String {
						field.SetString(letters(0, size/entry.NumField()))
					}
				}
				return fmt.Sprintf(`"first":%s,%q:[%s]`, wire.MarshalBody(entry.Interface()), p.name, strings.Repeat(`{"$ref":"$.first"},`, wire.MaxReferences))
			}))
	}
	return all
}

// messageVariants are the bodies of a send.
func (s *shape) messageVariants() []variant {
	header := func(d *draft) *wire.SendMessageRequest {
		return d.headers[slices.Index(s.headers, reflect.TypeFor[wire.SendMessageRequest]())].Addr().Interface().(*wire.SendMessageRequest)
	}
	return []variant{
		s.change("long message", bodyLengths, false, func(d *draft, _ *fixtures, _ int, size int64) { d.raw = make([]byte, size) }),
		s.change("batch of many", counts, false, func(d *draft, _ *fixtures, _ int, size int64) {
			header(d).Batch = true
			d.raw = bytes.Repeat(must(wire.AppendBatchEntry(nil, wire.BatchEntry{Body: []byte("x")})), int(size))
		}),
		s.change("compressed message", inflatedSizes[1:], false, func(d *draft, _ *fixtures, _ int, size int64) {
			header(d).SysFlag, d.raw = storage.FlagCompressed, compressedZeros(size, false)
		}),
		s.change("too compressed message", inflatedSizes[:1], false, func(d *draft, _ *fixtures, _ int, size int64) {
			header(d).SysFlag, d.raw = storage.FlagCompressed, compressedZeros(size, false)
		}),
	}
}
