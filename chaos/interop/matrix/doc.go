// Command matrix takes every stock client, in every role that it has, through every event.
// "make clients" builds and starts it; docs/internals/testing.md has the options.
//
// A cell is one client on one path, in one role, with its own topic and group. For each event a child process
// starts a cluster in network namespaces, with one process of each client, and plays all cells at once:
//
//   - events.go: What happens to the cluster and to the applications.
//   - cell.go: The roles, and which client has which.
//   - feed.go: Sends to the consumers' topics, and reads the producers' topics back.
//   - stage.go: The course of one run.
//   - members.go, consumer.go, producer.go: The applications.
//   - verdict.go: Asks checker.Subscriptions, the judge that the simulator's applications have too.
//   - exceptions.go: The defects of clients that no broker can make up for.
//   - page.go: Writes docs/reference/client-matrix.md.
package main
