// Package produce stores sends and send-backs, and answers every request that has waited for the
// acknowledgement policy.
//
// # The states of a send
//
//   - Prepared. The connection's goroutine has parsed it and laid its records out, without touching the broker's
//     state. What is wrong with it is only noted, because refusals must come in RocketMQ's order.
//   - Queued in package sendqueue, only if the disk is behind, the window is full, deduplication still reads the log,
//     or an earlier send is queued. Appending it would end in a flush time-out, which stock clients do not retry.
//   - Admitted or refused. The checks are: its time in the broker, the role, the header, the topic and queue, a
//     retry's group, the message, and whether the log is writable.
//     Only an admitted send creates its topic.
//   - Appended, in the same step. A delayed or half message goes to package pending instead of its queue. A repeat
//     is not stored again (M12). Of a repeated batch, only the messages that the log lacks are appended.
//   - Waiting. The log holds its replog.Waiter. A repeat waits for the log's present end, so that its original is
//     proven under this master. A one-way send does not wait. WAIT=false is ignored without allowSendWithoutWait.
//   - Answered, by Service.Answer.
//
// # Answers
//
// SEND_OK carries the end of the lease, and the host withholds it after that. A send that is in this log without a proof
// may or may not survive. It gets an error, because stock clients report none for RocketMQ's codes of that (S1).
//
// # Retries
//
// A send-back copies a stored message to its group's retry topic, and is answered like a send. It may name any
// record up to the log's end, because a consumer can be ahead of a new master's confirm offset (P7). The Go client
// takes any answer for a success and drops the message, so it gets none after a failure.
//
// A message becomes a dead letter when it has had all its retries, or its group has no retry queue. So does one that
// a consumer itself sends to the retry topic while its group holds queue locks.
//
// # Invariants
//
//   - A refused send has stored nothing, and an appended one is never refused.
//   - A connection's sends are appended in their order of arrival.
//
// # A worked failure
//
// Master A appends a send, copies it to slave B, and dies before it answers. The proxy resends it to B, which is now
// master. B finds the original in its own log, and appends nothing.
//
// If B answered at once, the message would be acknowledged with one live copy, and B's death could lose it. So B
// waits until its present end satisfies the policy, and then answers with the original's id and queue offset.
package produce
