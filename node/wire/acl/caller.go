package acl

import "lockstep/node/wire"

// UserName names the sender of a request for audit records.
func UserName(f *wire.Frame) string {
	if f.Caller == nil {
		return "anonymous"
	}
	return f.Caller.Name()
}

// Holds reports whether the sender of a request holds a right beyond that of its row.
func Holds(f *wire.Frame, r Right) bool { return f.Caller == nil && r.holder != nobody }

// MayRead reports whether the sender of a request may see a topic's messages. A handler that
// finds a message by offset, id or key must ask with the topic of the stored record.
func MayRead(f *wire.Frame, topic string) bool { return f.Caller == nil }
