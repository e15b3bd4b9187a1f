// Package verdict decides what a start concludes from the files of a store. It is pure: package survey reads
// the files into [Facts], the log's scan gives a [Scan], and package storage acts on the answers.
//
// Each decision is a table of named rows. The first row that applies decides, and the last one always
// applies. The test in package starts reaches every row.
//
// # The order of a start
//
//  1. Survey. [OriginOf] says whether Lockstep has run here. [OwnerOf] refuses another broker's store.
//  2. Damaged small files are set aside, and count as missing from then on. [IdentityFile] judges the one
//     that has no checksum. An interrupted reset is finished.
//  3. [Identity] gives the ids and the last boot number, or refuses the store.
//  4. The segments are listed. An interrupted overwrite or cut is finished.
//  5. [LastRun] says how the last run ended, and [Extent] which range the log must hold.
//  6. The end of the log is scanned. [Claim] says whether the store holds all that it has acknowledged.
//  7. [Beginning] and [End] say whether to wait for a replica's copy, or what to cut.
//  8. [Queues] says whether the consume queues can stay unopened. They are completed from the log.
//  9. The barrier records are read through their queue. [Epochs] says what the epoch file adds to them.
//
// # What each file says
//
// These are in lockstep/:
//
//   - store has the store id. Without it, the id comes from boot or clean, or a new one is drawn.
//   - boot has the last boot number. Without it, that comes from clean, or is 1 if epoch or vote exists.
//     A store without any boot number passes for RocketMQ's.
//   - clean says that the last run stopped cleanly, if it names this store and boot. Whatever lies behind
//     its offset is RocketMQ's. Beside abort it says that RocketMQ has run and crashed.
//   - floor has the range that the log must hold. What the log lacks of it is a hole, and only what lies behind
//     it can be a torn write. Without it the claim is broken, and the range is guessed from the other files.
//     They do not show what was synced, so every segment is synced before the scan.
//   - queues lists the ends of the consume queues. Without it, or if it is older than floor, the whole log
//     is dispatched again.
//   - received-acks says that a crash may have lost acknowledged bytes. epoch has a copy of that mark.
//   - claim-broken and suspect break the claim, also if they cannot be read.
//   - vote excuses the empty log of a DLedger member that has discarded it.
//   - classic and repair show a classic master with slaves. It asks them before it cuts a torn write.
//   - cut, reset and overwriting are orders, not evidence. A start carries them out, and then looks again.
//
// These have RocketMQ's formats:
//
//   - abort says that a broker was running. For RocketMQ's store it is the only sign of a crash.
//   - brokerIdentity has the broker id. That is proven only if boot has the same.
//   - checkpoint has a second durable offset, without a checksum. It helps to guess a lost floor, and shows an
//     older one. Its confirm offset stands in for a lost floor's, if the two offsets and the log fit together.
//   - epochFileCheckpoint, or else its backup, lists the epochs. It counts where the log has no barrier for
//     them. Beside an empty log it shows a loss.
//   - config/consumerOffset.json.bak shows that RocketMQ has run since Lockstep last wrote that table.
//   - The queues of Lockstep's system topics show that it has run, even if lockstep/ is lost.
//
// # Why there is no general rule
//
// "Any missing file breaks the claim" would miss a lost mark, because marks are absent most of the time.
// It would also make an election wait for every member after a harmless loss on all of them (P16).
// Where damage leaves no evidence, docs/reference/recovery.md lists the case.
package verdict
