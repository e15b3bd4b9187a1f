package wire

// RemarkQueryIncomplete begins the remark of an answer to code 12 that may lack messages.
const RemarkQueryIncomplete = "[INCOMPLETE]"
