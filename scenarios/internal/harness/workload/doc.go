// Package workload has one file for each feature under test, with its set-up, load and check.
//
// A file registers its Workload, and the harness takes it through these steps:
//
//  1. Draw picks it for one random world in three. Its SetUp may adjust the setup, or decline it.
//     Once the user's settings are applied, its Needs may still rule it out.
//  2. Start gives it a Client: a node without faults, and a random source of its own. It sends its requests
//     from Client.Every, beside the plain producers and consumers. Packages model and promise judge each answer.
//  3. Once the faults of a random world have healed, its Probe demands that each kind of its requests succeeds.
//     In any drill, Client.Drain then runs the world until the workload has nothing left to do.
//  4. Client.Finish judges what only the end of the run shows, usually from the last master's log.
//
// --set workloads=locks,tables selects workloads in any drill. These exist:
//
//   - "questions" is in half of the random worlds. It asks any server anything, as package model draws and judges it.
//   - "batches" pipelines batches and single sends, reads them back, and commits with its pulls.
//   - "consumer-type" moves a group with two topics between pull and pop, with retries and messages in
//     flight.
//   - "filters" waits for messages by pull and by pop, with tags and with SQL92 expressions from the grammar.
//   - "group" has two or three stock push consumers, each of a drawn client. They must not
//     skip a message, start below an acknowledged commit, or spin.
//   - "late-commit" decides transactions after they were discarded, some of them twice.
//   - "operator" moves the master and the controllers' leader. With spareController=true it adds and
//     removes a controller. It removes lost brokers.
//   - "registers" counts in a register of the controllers by compare-and-swap.
//   - "pop" pops, acknowledges and changes invisible times; behind a proxy, half of the time over gRPC.
//   - "tables" changes topics, groups, offsets and settings, and with rootUser=true users and rules.
//   - "locks" has three clients lock and unlock two queues.
//   - "gateway" has two broker groups and two proxies. New gRPC consumers, whose calls go to either
//     proxy, must get all that is sent after their first receive.
//   - "application" deploys releases that add and drop tags and topics, runs as a short job, broadcasts or reads a FIFO
//     topic. Strict worlds draw it. Its group must get all that was sent after it had subscribed, and a push
//     consumer nothing that its filter rejects. All its push consumers are of one drawn client.
//   - "consent" asks the controllers for what may lose data, without accepting that.
//
// The others are dialogues: lists of requests whose answers follow from the earlier ones. One world in six draws each,
// and "sdk" one in three of those with a proxy. Their probe is left out with a user's files or a held feature level.
//
//   - "letters" replays a pop consumer's dead letter, and asks for the messages that no consumer gets.
//   - "positions" takes new consumer groups through the rules on starts, moves, store hosts and filters. Strict worlds draw it.
//   - "scrape" reads the metrics of all servers, and compares a consumer's lag with its commit.
//   - "sdk" is a whole gRPC session, from sign-in to goodbye.
//
// Package stockclient plays the push consumers of "group" and "application". They are drawn from Java 4, Java 5, Go and C++,
// except in the situations of KnownFaults. --set pushClients=go,cpp chooses among java4, java5, go and cpp instead.
//
// Three loads are not registered. PendingLoad sends timers, recalls, transactions and send-backs, and has the
// option pendingRate. A drill starts ProbeKeys and ProbeRecords itself.
package workload
