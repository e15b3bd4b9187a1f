package lies

import (
	"bytes"
	"reflect"
	"slices"
	"testing"

	"lockstep/node/wire"
	"lockstep/node/wire/acl"
)

func TestEveryRowHasItsTypes(t *testing.T) {
	for _, s := range servers() {
		for _, row := range s.requests {
			if _, known := s.answers[row.Code]; !known {
				t.Errorf("types.go lacks the %s's answer to %s", s.name, wire.RequestName(row.Code))
			}
		}
		for code := range s.answers {
			if !slices.ContainsFunc(s.requests, func(r acl.Request) bool { return r.Code == code }) {
				t.Errorf("types.go has an answer to %s, which a %s does not serve", wire.RequestName(code), s.name)
			}
		}
	}
}

func TestNoFreeEntryIsStale(t *testing.T) {
	for _, f := range freeLists() {
		for _, pattern := range f.patterns {
			if !slices.ContainsFunc(All(), func(l *Lie) bool { return l.Free == f.reason && matches(pattern, l.Name) }) {
				t.Errorf("%q frees no lie with the reason %q", pattern, f.reason)
			}
		}
	}
}

func TestNamesAreUnique(t *testing.T) {
	seen := map[string]bool{}
	for _, l := range All() {
		if seen[l.Name] {
			t.Errorf("two lies are called %s", l.Name)
		}
		seen[l.Name] = true
	}
}

// A lie that changed nothing could never be noticed, and one that broke the encoding would be noticed too easily.
func TestEveryLieChangesAnAnswer(t *testing.T) {
	for _, l := range All() {
		a := &answer{kind: l.kind}
		a.accept()
		for _, other := range All() { // ghosts fill the lists, from the outermost on
			if other.kind == l.kind && matches("*/*/*:ghost", other.Name) && l.kind.body != opaque {
				other.tell(a, 0, false)
			}
		}
		var honest, told wire.Frame
		a.encode(&honest)
		a, err := l.kind.decode(&honest)
		if err != nil {
			t.Fatalf("%s: the honest answer: %v", l.Name, err)
		}
		if !l.tell(a, 0, false) {
			continue
		}
		a.encode(&told)
		if reflect.DeepEqual(honest.Head, told.Head) && slices.Equal(honest.ExtFields(), told.ExtFields()) && bytes.Equal(honest.Body, told.Body) {
			t.Errorf("%s changes nothing", l.Name)
		}
		if _, err := l.kind.decode(&told); err != nil {
			t.Errorf("%s gives a malformed answer: %v", l.Name, err)
		}
	}
}

func TestLiarChangesOneAnswerInFour(t *testing.T) {
	for name, want := range map[string][]int64{"broker/GET_MIN_OFFSET/offset": {8, 7, 7, 7, 8}, Honest: {7, 7, 7, 7, 7}} {
		l := NewLiar(name)
		var got []int64
		for range want {
			request := wire.NewRequest(wire.ReqGetMinOffset, 1, nil, nil)
			l.OnDeliver("a1", 1, &request)
			answer := wire.NewResponse(&request.Head, wire.CodeSuccess, wire.OffsetResponse{Offset: 7}, nil)
			l.OnSend("a1", 1, &answer)
			var h wire.OffsetResponse
			if err := answer.Header(&h); err != nil {
				t.Fatal(err)
			}
			got = append(got, h.Offset)
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s: offsets = %v, want %v", name, got, want)
		}
	}
}
