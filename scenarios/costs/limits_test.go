package costs

// The parts of docs/reference/limits.md that have no filler.

// sectionsWithoutTables bound numbers and answers, or say how the tables of other sections are shared.
var sectionsWithoutTables = []string{"Shared limits", "Lists of consumer groups", "Ranges of protocol fields"}

// noTables bound one request or one value. TestEveryRequestKeepsItsBounds takes those to their extremes.
var noTables = []string{
	"Body or batch", "Messages of a batch", "Properties", "Messages of a pop; of a batch acknowledgement", "Invisible time", "SQL92 expression",
	"Topic name", "Queues whose start one heartbeat fixes", "The queue of an offset", "A name or secret",
	"A frame, and so an answer", "Header fields at a broker", "Values in a JSON header", "A heartbeat", "A client id",
	"A list of topics or groups", "A lock request", "A batch acknowledgement, or a user's rules", "One group, or a subscription's check",
	"Any other body at a broker, except a message", "Values in a JSON body", "A decoded JSON body",
	"Body", "User properties", "Message id", "Messages of a send, entries of an acknowledgement", "A send", "Any other request",
	"Fields of a request, at all depths", "A route or an assignment", "Credentials",
	"A TLS handshake", "Time to the first valid signature", "Bytes read", "Unread answers",
}

// unfilled are the tables that this package's cluster cannot fill.
var unfilled = []string{
	// Their rows last only while a disk, a replica, a client or another broker group has not answered. Here all answer at once.
	"Sends that await their answer", "Replies that wait for a requester", "Reads that await the disk", "Starts that wait for other masters",
	"Credentials being checked for a connection",
	// They need a second replica, another mode or more controllers.
	"Offsets that a classic slave holds for its master",
	"Pairs of connection and queue that a master checks after a lossy promotion",
	"Pairs of group and queue whose served positions a classic master remembers after a crash",
	"Pairs of group and queue with fenced-off offsets of C++ consumers",
	"Controllers of a quorum; in a broker's `controllerAddr`",
	// A real host keeps them, or reads them from files.
	"Requests over 64 KiB being read", "Connections", "An account file", "A table in a store of RocketMQ's",
}
