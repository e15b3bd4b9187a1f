package search

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"hash/maphash"
	"reflect"
	"slices"
	"unsafe"
)

// A state of live objects is saved as a copy of each block of memory that they reach, and restored by
// writing the copies back to the same addresses. Pointers between the objects therefore stay valid,
// also those inside closures and libraries, and the product needs no code for copying itself.

// block is the target of a pointer, or the elements of a slice.
type block struct {
	at     unsafe.Pointer
	layout *layout
	count  int
}

func (b block) bytes() []byte { return unsafe.Slice((*byte)(b.at), uintptr(b.count)*b.layout.size) }

// elements returns the block as a slice, through which the collector sees pointers being copied.
func (b block) elements() reflect.Value { return reflect.SliceAt(b.layout.typ, b.at, b.count) }

// savedBlock is a block with a copy of it. Images share it for as long as the block does not change.
type savedBlock struct{ live, copy block }

// savedMap is a map with copies of its entries.
type savedMap struct {
	live    reflect.Value
	entries []mapEntry
}

type mapEntry struct {
	key, value reflect.Value
	order      uint64 // a hash of the key
}

// image is a saved state.
type image struct {
	blocks []*savedBlock
	maps   []savedMap
}

func (im *image) restore() {
	for _, b := range im.blocks {
		if !bytes.Equal(b.live.bytes(), b.copy.bytes()) {
			reflect.Copy(b.live.elements(), b.copy.elements())
		}
	}
	for _, m := range im.maps {
		m.live.Clear()
		for _, e := range m.entries {
			m.live.SetMapIndex(e.key, e.value)
		}
	}
}

// heap scans live objects.
type heap struct {
	layouts
	seed   maphash.Seed
	latest map[block]*savedBlock

	// What the last scan has found.
	text    []byte        // all that is compared, in an order that does not depend on addresses
	visited map[block]int // the targets of pointers, numbered as they were reached
	blocks  []block
	maps    []savedMap
	noise   []noisy
}

// noisy is a reference that is followed last, so that it hides nothing that is also reached otherwise.
type noisy struct {
	at unsafe.Pointer
	to *reference
}

// maxRemembered bounds the blocks whose latest copy is kept for sharing.
const maxRemembered = 1 << 18

func newHeap(skip Skip) *heap {
	return &heap{
		layouts: layouts{skip: skip, byType: map[reflect.Type]*layout{}},
		seed:    maphash.MakeSeed(),
		latest:  map[block]*savedBlock{},
		visited: map[block]int{},
	}
}

// scan visits all that the system reaches, and returns its fingerprint.
func (h *heap) scan(system System) Fingerprint {
	clear(h.visited)
	h.text, h.blocks, h.maps, h.noise = h.text[:0], h.blocks[:0], h.maps[:0], h.noise[:0]
	h.visitCopy(reflect.ValueOf(system))
	fingerprint := Fingerprint(maphash.Bytes(h.seed, h.text))
	for i := 0; i < len(h.noise); i++ {
		h.follow(h.noise[i].at, h.noise[i].to)
	}
	return fingerprint
}

// save returns the state that the last scan has found.
func (h *heap) save() *image {
	if len(h.latest) > maxRemembered {
		clear(h.latest)
	}
	im := &image{blocks: make([]*savedBlock, len(h.blocks)), maps: slices.Clone(h.maps)}
	for i, live := range h.blocks {
		saved := h.latest[live]
		if saved == nil || !bytes.Equal(live.bytes(), saved.copy.bytes()) {
			elements := reflect.MakeSlice(reflect.SliceOf(live.layout.typ), live.count, live.count)
			reflect.Copy(elements, live.elements())
			saved = &savedBlock{live, block{elements.UnsafePointer(), live.layout, live.count}}
			h.latest[live] = saved
		}
		im.blocks[i] = saved
	}
	return im
}

func (h *heap) number(n int) { h.text = binary.AppendUvarint(h.text, uint64(n)) }

func (h *heap) visitBlock(b block) {
	if b.count == 0 || b.layout.size == 0 {
		return
	}
	h.blocks = append(h.blocks, b)
	if b.layout.dense() {
		h.text = append(h.text, b.bytes()...)
		return
	}
	for i := range uintptr(b.count) {
		h.visit(unsafe.Add(b.at, i*b.layout.size), b.layout)
	}
}

func (h *heap) visit(at unsafe.Pointer, l *layout) {
	for _, s := range l.plain {
		h.text = append(h.text, unsafe.Slice((*byte)(unsafe.Add(at, s.offset)), s.size)...)
	}
	for i := range l.references {
		r := &l.references[i]
		if r.noise {
			h.noise = append(h.noise, noisy{unsafe.Add(at, r.offset), r})
		} else {
			h.follow(unsafe.Add(at, r.offset), r)
		}
	}
}

// visitCopy visits a value that has no address.
func (h *heap) visitCopy(v reflect.Value) {
	p := reflect.New(v.Type())
	p.Elem().Set(v)
	h.visit(p.UnsafePointer(), h.of(v.Type()))
}

// follow visits what the reference at an address refers to.
func (h *heap) follow(at unsafe.Pointer, r *reference) {
	// Each kind of reference begins with a word that is nil if the reference is.
	first := *(*unsafe.Pointer)(at)
	if first == nil {
		h.number(0)
		return
	}
	if r.target == nil && (r.kind == reflect.Pointer || r.kind == reflect.Slice) {
		r.target = h.of(r.typ.Elem())
	}
	switch r.kind {
	case reflect.String:
		s := *(*string)(at)
		h.number(len(s))
		h.text = append(h.text, s...)
	case reflect.Slice:
		count := len(*(*[]struct{})(at))
		h.number(count)
		h.visitBlock(block{first, r.target, count})
	case reflect.Pointer:
		h.visitOnce(block{first, r.target, 1})
	case reflect.Map:
		h.visitMap(reflect.ValueOf(reflect.NewAt(r.typ, at).Elem().Interface()))
	case reflect.Interface:
		v := reflect.NewAt(r.typ, at).Elem().Elem()
		h.number(int(uintptr(first))) // it stands for the dynamic type
		h.visitCopy(v)
	case reflect.Func:
		h.number(int(*(*uintptr)(first))) // the address of its code
	}
}

func (h *heap) visitOnce(b block) {
	n, known := h.visited[b]
	if !known {
		n = len(h.visited) + 1
		h.visited[b] = n
	}
	h.number(n)
	if !known {
		h.visitBlock(b)
	}
}

// visitMap visits the entries in the order of their keys' hashes. Keys that are pointers have no
// such order, and equal states may then count as different.
func (h *heap) visitMap(m reflect.Value) {
	h.number(m.Len())
	entries := make([]mapEntry, 0, m.Len())
	for it := m.MapRange(); it.Next(); {
		key := it.Key()
		entries = append(entries, mapEntry{key, it.Value(), maphash.Comparable(h.seed, key.Interface())})
	}
	slices.SortFunc(entries, func(a, b mapEntry) int { return cmp.Compare(a.order, b.order) })
	for _, e := range entries {
		h.visitCopy(e.key)
		h.visitCopy(e.value)
	}
	h.maps = append(h.maps, savedMap{m, entries})
}
