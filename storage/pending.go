package storage

import "lockstep/storage/internal/javapending"

// Pending counts messages that a Java broker accepted and had not delivered when it
// stopped. A message that is unreadable or beyond maxPendingScan counts as pending unless
// the Java broker's progress files exclude it.
type Pending = javapending.Pending
