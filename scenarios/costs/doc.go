// Package costs has the tests that try every request of every daemon: what it may cost, and that it
// does nothing with a wrong signature. They take the requests from the dispatch tables and from the
// gRPC descriptors, and learn each request's fields from its handler, so a new one needs no edit here.
// See docs/reference/limits.md.
//
// # Extreme fields
//
// A test makes each field in turn as long, as many, as deep, as large or as compressed as is accepted.
// It sends that once and then a thousand times, or up to 16 MiB. If that leaves anything behind, it
// makes every other request once. Then it closes the connection. It does the same with the unchanged
// request. The broker has time for about 2 GiB of charged work, so requests with the slowest filters
// still wait when their connection ends.
//
// These are the bounds:
//
//   - Preparing a frame allocates at most 4 times its size and price, and 2 MiB more.
//   - All daemons allocate at most 128 bytes for each byte received or answered, 128 KiB for each
//     request that no longer waits, and 4 MiB more.
//   - They retain at most 16 bytes for each byte received, 8 KiB for each request, and 3 MiB more, up
//     to 256 MiB. Bytes that no handler reads count nothing, unless a proxy relays them.
//   - A step begins no job after maxStepBytes, and allocates at most 96 MiB.
//   - While jobs wait, another client's pop is served at once. One of the jobs ends within a second,
//     and none outlasts its connection.
//
// "make test" tries a sample of the variants. "make costs" tries all, and lists the steps above 50 ms
// of CPU time. No time fails it. ONLY='^broker/34 ' selects some by name. "make extremes" ends with it.
//
// # Large tables
//
// TestWorkFollowsItsJob fills one table of a cluster to a usual size, and that of a second cluster to ten times that.
// Both then do each job: every request, a few stories of several requests, three idle minutes, a minute of light traffic,
// the admin port's questions, and the start of each daemon. These are the bounds, for each daemon:
//
//   - A job takes at most twice the work in the second cluster.
//   - A job that concerns all rows, such as a list of them, takes at most twenty times the work, or thirty
//     times the CPU time. Its table names it.
//   - A row keeps at most 2 KiB of memory, or what its table says.
//
// Work is the bytes allocated, sent, read and written, the calls of the file system, and what the broker charges to its budget.
// No other process can change those counts. With -times, it is also the thread's CPU time, which alone shows a search
// that allocates nothing. The lowest of several runs counts.
//
// Each row of limits.md needs a table in tables_test.go, or a place in limits_test.go. That file also lists the tables
// that this cluster cannot fill, because it has one broker and no delays.
//
// "make test" tries three pairs of table and job, by counts. "make growth" tries all, with CPU times.
// ONLY='^offsets: broker/33$' selects some by name.
package costs
