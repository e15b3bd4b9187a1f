// Package peerstarts finds out when a consumer group has started to read a topic in the topic's other broker groups (Q7).
//
// Producers may reach a broker group long before a consumer group does. If its master then started the group at the ends
// of its queues, the group would skip all in between. So package position leaves such a start open, and [Service.Find]
// takes these steps:
//
//  1. It looks the topic's route up, and asks each other master for the age of the group's start (ask.go).
//  2. That master has stored the time with the start. Below feature level 8, it reads the age from its log (answer.go).
//  3. Package groupstart chooses a time, and each queue is searched for its first message since then (find.go).
//
// The first two steps have one second together. Whoever has not answered by then is silent: a name server, a broker group
// without a master, or a release that lacks the request.
//
// A master that has gained a topic does not wait for its groups, which may be stopped. It takes their starts over before the
// topic's queues grow old (gained.go). One silent master then costs a returning group nothing.
//
// A broadcaster is asked about by its client id. Each master says since when it is connected, and how old the messages are
// after which it has resumed its queues (member.go).
//
// # A worked failure
//
// A group starts at 10:00, while a firewall keeps it from broker group a. At 10:30 its first heartbeat reaches a, which asks b.
// Its start at b is 30 minutes old. So a starts each queue at its first message since
// 10:00, by its own clock, and then answers the heartbeat.
package peerstarts
