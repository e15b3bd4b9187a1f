package search

import (
	"reflect"
	"slices"
)

// Skip names memory that does not tell states apart. A name is that of a type, such as
// "*config.Options", or of a field, such as "env.Env.lastOp".
type Skip struct {
	// Constant memory does not change during a search, or is no part of the system. It is not visited.
	Constant []string
	// Noise changes, but no decision depends on its value: counters, spare buffers, numbers of requests.
	// It is restored, and not compared.
	Noise []string
}

// layout says where a type has its plain bytes and its references, with structs and arrays flattened.
type layout struct {
	typ        reflect.Type
	size       uintptr
	plain      []span // without padding and noise
	references []reference
}

type span struct{ offset, size uintptr }

// reference is a string, pointer, slice, map, interface or function inside a value.
type reference struct {
	offset uintptr
	typ    reflect.Type
	kind   reflect.Kind
	noise  bool
	target *layout // of a pointer's or slice's element, once it was needed
}

// layouts remembers the layout of each type.
type layouts struct {
	skip   Skip
	byType map[reflect.Type]*layout
}

func (ls *layouts) of(t reflect.Type) *layout {
	l := ls.byType[t]
	if l == nil {
		l = &layout{typ: t, size: t.Size()}
		ls.byType[t] = l
		ls.add(l, t, "", 0, false)
	}
	return l
}

// add enters a value of type t that lies at an offset. field is its name, if it has one.
func (ls *layouts) add(l *layout, t reflect.Type, field string, offset uintptr, noise bool) {
	among := func(names []string) bool { return slices.Contains(names, field) || slices.Contains(names, t.String()) }
	if among(ls.skip.Constant) {
		return
	}
	noise = noise || among(ls.skip.Noise)
	switch t.Kind() {
	case reflect.Struct:
		for i := range t.NumField() {
			f := t.Field(i)
			ls.add(l, f.Type, t.String()+"."+f.Name, offset+f.Offset, noise)
		}
	case reflect.Array:
		for i := range uintptr(t.Len()) {
			ls.add(l, t.Elem(), "", offset+i*t.Elem().Size(), noise)
		}
	case reflect.String, reflect.Pointer, reflect.Slice, reflect.Map, reflect.Interface, reflect.Func:
		l.references = append(l.references, reference{offset: offset, typ: t, kind: t.Kind(), noise: noise})
	case reflect.Chan, reflect.UnsafePointer:
		panic("search: " + field + " of type " + t.String() + " cannot be saved; name it in Skip.Constant if it is constant")
	default:
		if !noise {
			l.addPlain(offset, t.Size())
		}
	}
}

func (l *layout) addPlain(offset, size uintptr) {
	if last := len(l.plain) - 1; last >= 0 && l.plain[last].offset+l.plain[last].size == offset {
		l.plain[last].size += size
		return
	}
	l.plain = append(l.plain, span{offset, size})
}

// dense reports whether a value is all plain bytes.
func (l *layout) dense() bool { return len(l.plain) == 1 && l.plain[0].size == l.size }
