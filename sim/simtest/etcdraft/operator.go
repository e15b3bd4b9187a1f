package etcdraft

import (
	"slices"
	"time"
)

// Action is what an operator asks for, usually of the leader.
type Action string

const (
	addLearner Action = "add-learner"
	promote    Action = "promote"
	demote     Action = "demote"
	remove     Action = "remove"
	replace    Action = "replace" // a voter, in a joint change that Raft leaves by itself
	swap       Action = "swap"    // a voter becomes a learner, in a joint change that the next command leaves
	transfer   Action = "transfer"
	campaign   Action = "campaign" // is for any server
)

// actions are the values of the choice "action", from 1 on.
var actions = []Action{addLearner, promote, demote, remove, replace, swap, transfer, campaign}

// Command is an action, and which of the servers that fit it to take.
type Command struct {
	Action Action
	Pick   int
}

// operator changes the members while faults last, and keeps the members' processes running.
type operator struct {
	env     *env
	cluster *cluster
}

const superviseInterval = 100 * time.Millisecond

func startOperator(e *env, c *cluster) *operator {
	o := &operator{e, c}
	e.After(c.operatorInterval, o.command)
	e.After(superviseInterval, o.supervise)
	return o
}

// Receive ignores messages: nobody answers a command.
func (*operator) Receive(string, Message) {}

func (o *operator) command() {
	if o.env.FaultsOver() {
		return
	}
	o.env.After(o.cluster.operatorInterval, o.command)
	choice, pick := o.env.Choose("action", 1+len(actions)), o.env.Choose("pick", len(servers))
	if choice == 0 {
		return
	}
	m := Message{Command: &Command{actions[choice-1], pick}}
	if m.Command.Action == campaign {
		o.env.Send(servers[pick], m)
		return
	}
	for _, name := range servers {
		if s := o.cluster.servers[name]; s != nil && s.leads() {
			o.env.Send(name, m)
		}
	}
}

// supervise retires a former member only when every voter knows for good that it has left. One that does not may need its vote.
func (o *operator) supervise() {
	o.env.After(superviseInterval, o.supervise)
	c := o.cluster
	unaware := func(id uint64) bool {
		s := c.servers[nameOf(id)]
		return s == nil || s.durableCommit < c.membersSince
	}
	settled := !slices.ContainsFunc(c.members.Voters, unaware)
	for _, name := range servers {
		if belongs(c.members, idOf(name)) {
			o.env.Launch(name)
		} else if settled {
			o.env.Retire(name)
		}
	}
}
