package commitlog

import "lockstep/storage"

// BarrierRoom is enough bytes for any barrier without an epoch list and the blank record
// after it. It is part of the protocol: all replicas must use the same value.
const BarrierRoom = 256

// reserved reports whether the last rest bytes of a segment are closed to a topic (P24).
// Padding before a barrier counts to the old epoch, so a new master may pad only where
// the old one cannot have written a record.
func reserved(rest int, topic string) bool {
	return rest < BarrierRoom && topic != storage.BarrierTopic
}
