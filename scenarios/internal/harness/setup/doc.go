// Package setup describes a run's cluster: its shape, the names of its nodes, the daemons' options and the load.
// A setup is drawn from a seed, or read from a plan, the command line or configuration files.
//
// # Where the daemons' options come from
//
// Built-in drills and random worlds set fields of a [Setup], and all brokers get those values.
//
// Drill files, rehearsals and --config turn on the option daemonFiles. Each node then has a file of its own,
// which package daemonconf reads as a daemon would. The file is made of the setup's lines, in their order:
//
//	KEY                  is for every daemon that has the key (also written all.KEY)
//	a2.KEY, c1.KEY       is for one node
//	broker2.KEY          is a line of the second --config file of a group, which a2 and b2 read
//	controller1.KEY      is the same for controllers
//
// A node without a --config file of its own reads a copy of another. The harness adds addresses and a path, and
// applies the table [Setup.scaled]. The policy's fields and the time-outs of the setup then only sum up what the
// nodes have read, for the judges: see [Setup.FollowFiles].
//
// # Who reads them
//
// Everybody else asks [Setup.View] for the parsed options. What a user's setting rules out goes through
// [Setup.LeavesOut], and [Changes] notes how each node's start differs from its file. Both end up in the report.
package setup
