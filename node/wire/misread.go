package wire

// firstVersion5 is V5_0_0.
const firstVersion5 int32 = 413

// MisreadsErrors reports a request whose client takes an error for a fact, and a time-out for what it is (Q1).
//
//   - Java before 5.0 takes any error of an offset query for "the group has no offset", and starts afresh.
//   - RocketMQ's Go client takes any error of a member list for "the group has no members", and drops its queues.
func MisreadsErrors(request *Head) bool {
	if request.Version <= 0 || request.Version >= firstVersion5 {
		return false
	}
	switch request.Code {
	case ReqQueryConsumerOffset:
		return request.Language == LanguageJava
	case ReqGetConsumerList:
		return request.Language == LanguageGo
	}
	return false
}

// WouldMisread reports an answer that must not be sent, because the client would take it for another fact than it states.
func WouldMisread(request *Head, answer int32) bool {
	if answer == CodeSuccess || !MisreadsErrors(request) {
		return false
	}
	if request.Code == ReqQueryConsumerOffset {
		return answer != CodeQueryNotFound
	}
	return answer != CodeSystemError // RocketMQ's answer for a group without members
}
