package position

import "lockstep/node/broker/internal/metadata"

// Verdict is what the broker has to do with a request.
type Verdict struct {
	Action Action
	Target int64  // of a move
	Reason Reason // of a pull's move
	Replay Replay // of a pull that passes or stalls
}

// Action is the kind of a verdict.
type Action uint8

// The actions.
const (
	// Pass leaves the position to the consumer. A pull is served, a commit stored, and a query told that there is no offset.
	Pass Action = iota
	// Stall makes a pull wait briefly. Its answer is "no new message". A commit that stalls does not count.
	Stall
	// Refuse answers a pull with an error, because this broker cannot judge its position now.
	Refuse
	// Move gives the consumer the target: instead of a pull's or a commit's offset, or as the answer to a query.
	Move
	// Rewind answers a pull with "no match", and the target as its next offset. Unlike a Move, that pauses no client.
	Rewind
	// MoveIfConfirmed moves a pull once this master has proved that it has no successor. Otherwise the pull stalls.
	MoveIfConfirmed
	// Await holds a query or a pull while its group's start is open, or is not located. The request is then served again.
	Await
	// AskForMember holds a broadcaster's pull until all masters have said since when it is owed messages.
	// See Tracker.MemberStarted.
	AskForMember
	// ReadFirst asks for the queue's first message, and then for a call of Tracker.QueryWithFirst.
	ReadFirst
)

// Reason is why a pull is moved.
type Reason uint8

// The reasons.
const (
	BeyondEnd    Reason = iota // Q6
	Reset                      // M11
	LostTail                   // Q4
	MissedOffset               // Q9
	LostRetry                  // Q11
)

// Replay narrows a member's pull to what its group has missed (Q8). Its zero value changes nothing.
type Replay struct {
	// AtMaster keeps the consumer from reading at a slave, which would repeat the messages of the other filters.
	AtMaster bool
	// Except has the filters whose messages the group has had, up to End.
	Except []metadata.Filter
	End    int64
	// InOrder says that the first message found goes to Tracker.StartInOrder, and not to the consumer.
	InOrder bool
}

func moveTo(target int64) Verdict { return Verdict{Action: Move, Target: target} }

func (v Verdict) because(r Reason) Verdict {
	v.Reason = r
	return v
}
