package etcdraft

import (
	"fmt"

	pb "go.etcd.io/raft/v3/raftpb"

	"lockstep/sim/simtest/kv"
)

// Message has one of its fields set.
type Message struct {
	Raft    []byte   `json:",omitempty"`
	Request *kv.Op   `json:",omitempty"`
	Answer  *kv.Op   `json:",omitempty"`
	Command *Command `json:",omitempty"`
}

// String is what reports and timelines show.
func (m Message) String() string {
	switch {
	case m.Request != nil && m.Request.Value == "":
		return "get " + m.Request.String()
	case m.Request != nil:
		return "put " + m.Request.String()
	case m.Answer != nil:
		return "answer " + m.Answer.String()
	case m.Command != nil:
		return fmt.Sprint(m.Command.Action, " ", m.Command.Pick)
	}
	var r pb.Message
	if err := unmarshal(m.Raft, &r); err != nil {
		return err.Error()
	}
	text := get(r.Type).String()
	add := func(present bool, format string, args ...any) {
		if present {
			text += fmt.Sprintf(format, args...)
		}
	}
	add(get(r.Term) > 0, " term=%d", get(r.Term))
	add(get(r.Index) > 0, " index=%d", get(r.Index))
	add(get(r.Commit) > 0, " commit=%d", get(r.Commit))
	add(len(r.Entries) > 0, " entries=%d", len(r.Entries))
	add(len(r.Context) > 0, " context=%q", r.Context)
	add(get(r.Reject), " rejected")
	return text
}
