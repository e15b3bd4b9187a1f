// Package identity has the files that say whose store this is: owner, boot counter, broker id,
// replication mode and role.
//
// # Lost files
//
//   - Without brokerIdentity, the broker gets its id back from the controllers. If the file was
//     removed and the store has another address now, it may be a copy. The broker then exits with 64
//     and prints the line to write into the file.
//   - Without lockstep/store, the store id is restored from lockstep/boot or the clean-stop mark. If
//     neither names it, the broker exits with 64 and prints the remedy.
//   - Without lockstep/boot, the counter is restored from the clean-stop mark, or raised by the
//     controllers. In the second case the broker is electable after it has caught up, or when the whole
//     set is back.
//   - Without lockstep/epoch, the highest epoch is taken from the log.
//   - Without all of lockstep/, or without store and boot after a crash, the log is kept under a new
//     store id. That counts after it has caught up. If no other member is electable, an operator must
//     force the election.
//
// brokerIdentity has no checksum, so lockstep/boot keeps a copy of the id. Without an equal copy, the
// broker takes the id under which the controllers know its store. If the store id is lost too, and the
// broker id was last used at another address in a group of several, it may be a neighbour's. The broker
// then takes a new id, as an empty one does.
package identity
