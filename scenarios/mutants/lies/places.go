package lies

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"lockstep/internal/ha"
)

// place is a part of a value, with one way to make it wrong.
type place struct {
	name string
	// falsify changes that part of v, and reports whether v has it. With dry it only reports.
	falsify func(v reflect.Value, salt int, dry bool) bool
}

// placesOf lists the parts of a type.
func placesOf(name string, t reflect.Type) []place {
	switch {
	case t == reflect.TypeFor[timestamppb.Timestamp](), t == reflect.TypeFor[durationpb.Duration]():
		return inside(placesOf(name, reflect.TypeFor[int64]()), func(v reflect.Value) reflect.Value { return v.FieldByName("Seconds") })
	case t.Kind() == reflect.Pointer:
		return inside(placesOf(name, t.Elem()), func(v reflect.Value) reflect.Value {
			if v.IsNil() {
				v.Set(reflect.New(t.Elem()))
			}
			return v.Elem()
		})
	case t.Kind() == reflect.Struct:
		return placesOfStruct(name, t)
	case t.Kind() == reflect.Map:
		return placesOfTable(name, t)
	case t.Kind() == reflect.Slice && t.Elem().Kind() != reflect.Uint8:
		return placesOfList(name, t)
	}
	return []place{always(name, spoil)}
}

// always is a place that every value has.
func always(name string, change func(reflect.Value)) place {
	return place{name, func(v reflect.Value, _ int, dry bool) bool {
		if !dry {
			change(v)
		}
		return true
	}}
}

// inside turns the places of a part into those of the whole. The part is invalid if the whole lacks it.
func inside(places []place, part func(whole reflect.Value) reflect.Value) []place {
	for i, p := range places {
		places[i].falsify = func(v reflect.Value, salt int, dry bool) bool {
			v = part(v)
			return v.IsValid() && p.falsify(v, salt, dry)
		}
	}
	return places
}

func placesOfStruct(name string, t reflect.Type) (all []place) {
	for f := range t.Fields() {
		field := func(v reflect.Value) reflect.Value { return v.FieldByIndex(f.Index) }
		switch key := wireName(f); {
		case !f.IsExported() || key == "-":
		case f.Anonymous:
			all = append(all, inside(placesOf(name, f.Type), field)...)
		case f.Type.Kind() == reflect.Interface:
			all = append(all, inside(placesOfChoice(name, t, f), field)...)
		default:
			all = append(all, inside(placesOf(strings.TrimPrefix(name+"."+key, "."), f.Type), field)...)
		}
	}
	return all
}

func wireName(f reflect.StructField) string {
	_, protobuf, _ := strings.Cut(f.Tag.Get("protobuf"), "name=")
	name, _, _ := strings.Cut(cmp.Or(f.Tag.Get("ext"), protobuf, f.Tag.Get("json"), f.Name), ",")
	return name
}

// placesOfChoice lists those of each alternative of a protobuf oneof, which is the field f of the message t.
func placesOfChoice(name string, t reflect.Type, f reflect.StructField) (all []place) {
	sample := reflect.New(t)
	message := sample.Interface().(proto.Message).ProtoReflect()
	fields := message.Descriptor().Fields()
	for i := range fields.Len() {
		d := fields.Get(i)
		if d.ContainingOneof() == nil || string(d.ContainingOneof().Name()) != f.Tag.Get("protobuf_oneof") {
			continue
		}
		message.Set(d, message.NewField(d))
		wrapper := sample.Elem().FieldByIndex(f.Index).Elem().Type()
		all = append(all, inside(placesOf(name, wrapper.Elem()), func(v reflect.Value) reflect.Value {
			if v.IsNil() || v.Elem().Type() != wrapper {
				return reflect.Value{}
			}
			return v.Elem().Elem()
		})...)
	}
	return all
}

func placesOfList(name string, t reflect.Type) []place {
	all := []place{
		{name + ":missing", func(v reflect.Value, salt int, dry bool) bool {
			n := v.Len()
			if n > 0 && !dry {
				v.Set(reflect.AppendSlice(v.Slice(0, salt%n), v.Slice(salt%n+1, n)))
			}
			return n > 0
		}},
		always(name+":ghost", func(v reflect.Value) {
			like := reflect.Zero(t.Elem())
			if v.Len() > 0 {
				like = v.Index(v.Len() - 1)
			}
			v.Set(reflect.Append(v, unlike(like)))
		}),
	}
	for _, p := range placesOf(entryName(name, t), t.Elem()) {
		all = append(all, place{p.name, func(v reflect.Value, salt int, dry bool) bool {
			for i := range v.Len() {
				if p.falsify(v.Index((salt+i)%v.Len()), salt/v.Len(), dry) {
					return true
				}
			}
			return false
		}})
	}
	return all
}

func placesOfTable(name string, t reflect.Type) []place {
	all := []place{
		{name + ":missing", func(v reflect.Value, salt int, dry bool) bool {
			n := v.Len()
			if n > 0 && !dry {
				v.SetMapIndex(sortedKeys(v)[salt%n], reflect.Value{})
			}
			return n > 0
		}},
		always(name+":ghost", func(v reflect.Value) {
			if v.Len() == 0 {
				v.Set(reflect.MakeMap(t))
				v.SetMapIndex(unlike(reflect.Zero(t.Key())), unlike(reflect.Zero(t.Elem())))
				return
			}
			last := sortedKeys(v)[v.Len()-1]
			v.SetMapIndex(unlike(last), v.MapIndex(last))
		}),
	}
	for _, p := range placesOf(entryName(name, t), t.Elem()) {
		all = append(all, place{p.name, func(v reflect.Value, salt int, dry bool) bool {
			keys := v.MapKeys()
			if !dry {
				keys = sortedKeys(v)
			}
			for i := range keys {
				key := keys[(salt+i)%len(keys)]
				if entry := copyOf(v.MapIndex(key)); p.falsify(entry, salt/len(keys), dry) {
					v.SetMapIndex(key, entry)
					return true
				}
			}
			return false
		}})
	}
	return all
}

// entryName tells the entries of a list of lists from that list.
func entryName(name string, t reflect.Type) string {
	if k := t.Elem().Kind(); k == reflect.Map || k == reflect.Slice {
		return name + ".entry"
	}
	return name
}

func sortedKeys(table reflect.Value) []reflect.Value {
	keys := table.MapKeys()
	slices.SortFunc(keys, func(a, b reflect.Value) int { return strings.Compare(fmt.Sprint(a), fmt.Sprint(b)) })
	return keys
}

func copyOf(v reflect.Value) reflect.Value {
	c := reflect.New(v.Type()).Elem()
	c.Set(v)
	return c
}

// unlike returns a copy of v whose own fields have other values. It shares the lists and tables of v.
func unlike(v reflect.Value) reflect.Value {
	c := copyOf(v)
	switch c.Kind() {
	case reflect.Pointer:
		like := reflect.Zero(c.Type().Elem())
		if !c.IsNil() {
			like = c.Elem()
		}
		return unlike(like).Addr()
	case reflect.Struct:
		for f, field := range c.Fields() {
			if f.IsExported() && (field.Kind() != reflect.Pointer || !field.IsNil()) {
				field.Set(unlike(field))
			}
		}
	case reflect.Map, reflect.Slice, reflect.Interface:
	default:
		spoil(c)
	}
	return c
}

// A number in one of these ranges is a time of the wall clock, in seconds or milliseconds. Clocks differ, so it moves by a minute.
const (
	leastSeconds, mostSeconds = 1e9, 4e9
	leastMillis, mostMillis   = 1e12, 4e12
)

// spoil gives a number, a flag, a text or bytes the next value.
func spoil(v reflect.Value) {
	switch {
	case v.Kind() == reflect.Bool:
		v.SetBool(!v.Bool())
	case v.Kind() == reflect.String:
		v.SetString(nextText(v.String()))
	case v.Kind() == reflect.Slice:
		v.SetBytes([]byte(nextText(string(v.Bytes()))))
	case v.CanFloat():
		v.SetFloat(v.Float() + 1)
	case v.CanUint():
		v.SetUint(v.Uint() + 1)
	case v.Type() == reflect.TypeFor[ha.BrokerID]():
		v.SetInt(max(v.Int()+1, 1))
	case v.Int() >= leastSeconds && v.Int() < mostSeconds:
		v.SetInt(v.Int() + 60)
	case v.Int() >= leastMillis && v.Int() < mostMillis:
		v.SetInt(v.Int() + 60_000)
	default:
		v.SetInt(v.Int() + 1)
	}
}

// nextText changes a last digit, so that an address, an id or a number stays one.
func nextText(s string) string {
	switch n := len(s); {
	case s == "true":
		return "false"
	case s == "false":
		return "true"
	case n > 0 && s[n-1] >= '0' && s[n-1] <= '9':
		return s[:n-1] + string(rune('0'+(s[n-1]-'0'+1)%10))
	case n > 0 && s[n-1] >= 'A' && s[n-1] <= 'F':
		return s[:n-1] + "0"
	}
	return s + "1"
}
