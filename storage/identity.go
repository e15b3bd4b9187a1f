package storage

import (
	"lockstep/internal/ha"
	"lockstep/storage/internal/identity"
)

// ClassicRole is the role that a store last had in classic mode. It is empty once the
// store has joined a group in controller mode.
type ClassicRole = identity.ClassicRole

// The roles of classic mode.
const (
	ClassicMaster = identity.ClassicMaster
	ClassicSlave  = identity.ClassicSlave
)

// EncodeIdentity returns the native broker identity file,
// `cluster#brokerName#id`.
func EncodeIdentity(cluster, group string, id ha.BrokerID) []byte {
	return identity.EncodeIdentity(cluster, group, id)
}

// DecodeIdentity reads a broker identity file. Further '#' parts, as the
// temporary file has them, are returned as rest.
func DecodeIdentity(b []byte) (cluster, group string, id ha.BrokerID, rest string, err error) {
	return identity.DecodeIdentity(b)
}

// EncodeHighestEpoch returns the blob of NameHighestEpoch; log may be "".
func EncodeHighestEpoch(e ha.MasterEpoch, log ha.StoreID) []byte {
	return identity.EncodeHighestEpoch(e, log)
}

// DecodeHighestEpoch reads what EncodeHighestEpoch wrote.
func DecodeHighestEpoch(b []byte) (ha.MasterEpoch, ha.StoreID, error) {
	return identity.DecodeHighestEpoch(b)
}
