package state

import (
	"lockstep/internal/feature"
	"lockstep/node/controller/internal/codec"
	"lockstep/node/controller/internal/group"
)

// writer adds the types of commands and snapshots to the encoder.
type writer struct{ codec.Encoder }

func newWriter(head ...byte) writer { return writer{codec.Encoder{Buf: head}} }

// reader is the inverse of writer.
type reader struct {
	codec.Decoder
	level feature.Level // of the command or snapshot: which fields it has
}

func newReader(b []byte) reader { return reader{Decoder: codec.NewDecoder(b)} }

func (w *writer) key(k group.Key) { w.Text(k.Cluster); w.Text(k.Group) }

func (r *reader) key() group.Key { return group.Key{Cluster: r.Text(), Group: r.Text()} }
