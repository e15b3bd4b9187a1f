// Package bench measures the product's daemons as processes on this machine:
// acknowledged messages a second under several kinds of load, beside what a
// minimal server of three processes does on the same disk and loopback in the
// same run, and the memory of the daemons. It drives both with one load generator
// that speaks raw frames, so that the client costs as little as it can. "lockstep bench" cannot
// take its place: it encodes and writes each request as a stock client does, which costs about
// six times the CPU time, and would hide much of the difference between the two servers.
//
// Figures are of this machine at this moment; the ratio to the baseline, and the
// processor time a message takes, say more than the absolute numbers.
//
// # Rows
//
// "make bench" prints each row's measurement and its ratio to a baseline of the same run. It fails if a
// ratio or a size is three times worse than the value in its "aim" column. Times and rates depend on the
// machine, so it only reports them (--figures). "drill bench" judges those too and measures longer,
// --only NAME selects rows, and --full recovers 10 GiB. When the "busy" column shows other load, compare
// ratios and CPU time. A send rate is the median of five turns, and is printed with their range.
//
//   - sync.* and async.* measure acknowledged 1 KiB messages a second on three brokers. The baseline is
//     three processes that only write and sync the same batches.
//   - secure.ratio measures the send rate of "lockstep up --secure" over that of "lockstep up", with 64
//     producers, including the client's TLS and signing.
//   - dledger.ratio measures DLedger mode's send rate over controller mode's, with 64 producers on 4
//     connections.
//   - index.lookup and index.sends measure a look-up among 10 million keys (5 million with --quick),
//     and the send rate with the key index over that without. index.growth compares the index files
//     that such a look-up reads with those in a store of a tenth of the size.
//   - recovery-queues measures opening a store with 80,000 queues (8,000 with --quick) and 300 MiB of
//     new log after a crash.
//   - sim.standard measures simulated seconds for each CPU second of drill S1, with all faults and
//     judges; the fastest of several runs counts.
//   - memory.hours measures memory and store size in the second and the last of several simulated
//     hours.
//
// # Ten times the size
//
// "drill bench --only scale" does each kind of work at one size and at ten times that size, and divides
// the costs. A cost that grows in proportion has a ratio of 10. The command fails above 30.
//
//   - Topics. Each is created with one queue, and gets two sends, a pull with an offset commit, and a
//     route lookup.
//   - Connections. Consumers in groups of ten send a heartbeat and a pull. The pulls are held while as
//     many messages go to another topic, and then answered. After a second round all disconnect with
//     their pulls held. With "ulimit -n" under 20,020 the row opens fewer than 10,000.
//   - Both run on a new cluster of three brokers, three controllers and a name server. They sum the CPU
//     time and the growth of peak resident memory over all seven.
//   - Groups. In the simulator, groups of three brokers share three controllers and two name servers,
//     without clients. A zone with every master, the leading controller and a name server loses power
//     for 25 s, and rejoins. The costs are those of the controllers and name servers.
//
// "drill bench --only large" does the same for two pauses that should hardly grow: that of a restart with
// deduplication on a full segment, and that of a failover behind a proxy with many idle consumers.
//
// # What does not help
//
// Trials have found no useful gain in profile-guided builds, or in reading backlogs through mmap. The
// simulator's profile is flat, so no single change makes it much faster.
package bench
