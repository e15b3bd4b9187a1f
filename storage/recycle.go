package storage

import "lockstep/storage/internal/consumequeue"

// RecyclePull lets a later OpPull overwrite the Bytes of an earlier one. Nothing may refer to them
// any more. Calling it is optional: the collector frees all others.
func RecyclePull(bytes []byte) { consumequeue.Recycle(bytes) }
