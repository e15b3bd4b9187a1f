package netsim

import (
	"lockstep/internal/invariant"
	"lockstep/node"
)

// Sessions holds a value for each open session of one life of a node. Numbers of
// sessions count up from 1, those it dialled and those it accepted apart, so that two
// lists find what a map would have to search for.
type Sessions[T any] struct {
	dialled, accepted []held[T]
	open              int
}

type held[T any] struct {
	value T
	open  bool
}

// maxSessions bounds the numbers of one life.
const maxSessions = 1 << 24

func (t *Sessions[T]) list(s node.SessionID) (list *[]held[T], i int) {
	if s&node.Dialled != 0 {
		return &t.dialled, int(s &^ node.Dialled)
	}
	return &t.accepted, int(s)
}

// Get returns the session's value; ok is false when it is not open.
func (t *Sessions[T]) Get(s node.SessionID) (v T, ok bool) {
	list, i := t.list(s)
	if i >= len(*list) {
		return v, false
	}
	h := &(*list)[i]
	return h.value, h.open
}

// Open adds a session, or changes its value.
func (t *Sessions[T]) Open(s node.SessionID, v T) {
	list, i := t.list(s)
	invariant.That(i < maxSessions, "session %x: numbers count up from 1", uint64(s))
	for len(*list) <= i {
		*list = append(*list, held[T]{})
	}
	if h := &(*list)[i]; !h.open {
		t.open++
	}
	(*list)[i] = held[T]{v, true}
}

// Close forgets a session.
func (t *Sessions[T]) Close(s node.SessionID) {
	if list, i := t.list(s); i < len(*list) && (*list)[i].open {
		(*list)[i] = held[T]{}
		t.open--
	}
}

// LastAccepted is the newest session that the node has accepted, open or not, or 0.
func (t *Sessions[T]) LastAccepted() node.SessionID { return node.SessionID(max(len(t.accepted)-1, 0)) }

// Len is how many are open.
func (t *Sessions[T]) Len() int { return t.open }
