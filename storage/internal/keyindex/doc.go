// Package keyindex owns the index from message keys to log offsets.
//
// The index is built in the background, so it does not slow a send, and it expires with the log. The
// indexer follows the log. A query first moves it on by up to a MiB, and searches directly what is
// still left. After each start and truncation the
// files are checked against the log, also if RocketMQ or an older release has written to it. Missing and
// damaged ones are built again, oldest first.
//
// # Runs
//
// A run is an immutable file that covers up to 500,000 keys or 256 MiB of one segment. It is named for its
// first log offset. Numbers are big-endian, and checksums are CRC-32C.
//
//   - The header has 60 bytes: LSKEYS01; the start, end and last record of the log range; the oldest
//     and newest store time; the checksum of the last record; the number of keys; and a checksum.
//   - Each bucket has 12 bytes: its first entry, its end, and the checksum of its entries. Their number
//     is the next power of two above keys / 256.
//   - Each entry has 8 bytes: the hash of topic and key, and the record's offset within the range.
//
// # Directories
//
// A directory says which of up to 1,024 runs have a hash. A query reads about 2 KiB from each directory in its time range,
// from each run that one of them names, and from the up to three newest runs, which have none yet. Directories are merged
// in the background, in steps of a MiB, so that n runs have at most log2(n) of them until they are full.
//
// Directories only spare reads: without one, a query reads its runs. Releases up to 0.11.0 delete them at a start.
// The file is named like its first run, with the suffix ".runs".
//
//   - The header has LSKEYD01; the last record of the last run, and its checksum; the number of runs; the start, end
//     and number of keys of each run; and a checksum.
//   - The buckets are like a run's, for the keys of all runs. They are ordered by the reversed bits of their numbers.
//   - Each entry has a hash and the index of a run. No entry is repeated.
package keyindex
