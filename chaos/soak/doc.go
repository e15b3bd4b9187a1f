// Package soak runs a real cluster under load, kills and retention, and fails on
// lost messages or growing resources.
//
// The load is 200 messages of 1 KiB a second. Of those, 40% have keys, and 10% are delayed by up to 45
// s. Clients keep reconnecting under new ids, and segments of 1 MiB expire after 30 s.
//
// Every 15 s a master, a slave or a controller is killed in turn. One daemon of each kind is never
// killed, so that its leaks add up. That broker is master most of the time.
//
//   - Messages. Two consumers, one of them 5 s behind, must each get every acknowledged message once,
//     unchanged and not early. One message in 100 is queried by key.
//   - Growth. The median of the last quarter may exceed that of the second by 5% and a margin. For a
//     surviving daemon that is 6 MiB resident, 3 MiB of heap goal, 8 goroutines and 6 open files; for its
//     store, 6 files and 4 MiB.
//   - Leftovers. Within 90 s after the load, each killed broker's store must be within that margin of the survivor's.
//
// A run also fails if it acknowledges under half of its load or expires no segment. To see it fail on
// growth, run drill soak --duration 2m --set fileReservedTime=72.
package soak
