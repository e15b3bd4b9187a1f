// Package model is the reference model of the servers. It says which answers each request may get, and draws requests.
//
// It sees each request as it reaches a server, and each answer as it leaves. It knows the simulated disks (through
// package promise), the requests, the connections, the faults and the brokers' changes of role. It sends no request
// to learn a state.
// An answer must be right at some instant between the request's arrival and the answer's departure. A refusal needs a
// cause, and a server that nothing disturbs must answer in time.
//
// # Rows
//
// Each kind of server has one table with a Row for each row of its dispatch table. Row.Allows judges an answer:
//
//	func allowsTopicConfig(x *Exchange, h *wire.TopicRequest) {
//		topic := x.topic(h.Topic)
//		x.RefusesIf(topic.exists().Not(), wire.CodeTopicNotExist, "the topic does not exist")
//		if got, ok := Body[wire.TopicConfig](x); ok {
//			OneOf(x, "the topic", got, topic.values...)
//		}
//	}
//
// The function first names the causes of refusals. Succeeded, Header and Body then report a refusal that has none.
// Row.Draw makes a request for the workload "questions". It takes its arguments from the boundaries of the state.
//
// # What is known of a broker
//
//   - Its tables are in its memory before they are on its disk. An answer that contradicts the tables on the disk is
//     therefore judged again until the disk has caught up.
//   - Its confirm offset is on no disk. It is at least what the broker has shown since its start or its last
//     truncation: to a consumer, to a replica, or by an acknowledgement that all replicas have earned. An answer that
//     shows more counts as a delivery of that message, so the ledger demands its copies.
//   - Its clients follow from the heartbeats and the connections, and its slaves from the frames of replication.
//     Neither can be judged again later, so such findings are made at once (Exchange.atOnce).
//
// # What is known of the other servers
//
//   - A name server's state follows from its requests and connections. So the model carries out each request as it
//     arrives. Only the instant at which a silent broker expires is the server's, within bounds.
//   - A controller's replicated state is read from its machine, and package promise compares it with the other
//     controllers'. An answer must show that state, and a read of the leader must not be older than any controller's.
//   - A proxy has no state of its own. A gRPC answer must be the translation of what brokers have answered during
//     the call, to requests that translate the call.
//
// # Answers that are passed on
//
// A proxy or a broker that forwards a request must pass on an answer that it has got to the same request. The row
// has judged that answer where it was made.
//
// Package promise checks what a success promises for the future: that its record exists and survives.
package model
