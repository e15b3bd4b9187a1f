package consensus

import (
	"fmt"

	"lockstep/internal/event"
	"lockstep/node"
	"lockstep/storage/raftstore"
)

// A store that was rolled back looks whole, and only the other members can tell. It is then marked
// as damaged, so the next start sets it aside and rejoins as a new member (R8).

// discard gives up a store that has forgotten what it promised. Raft hears and says nothing from now on.
func (rf *Raft) discard(why string) {
	switch {
	case rf.discarded != "":
	case len(rf.o.Peers) <= 2:
		rf.env.Leave(node.ExitSuspect, why+". The other controllers are no majority and cannot take this one in anew: see `lockstep admin controller recover`")
	default:
		rf.discarded = why
		rf.env.Emit(event.Event{Kind: event.DamageFound, Text: why})
		rf.issue(&raftstore.Request{Kind: raftstore.KindDiscard}, nil)
	}
}

// restartEmpty ends the process once the store is durably marked as discarded.
func (rf *Raft) restartEmpty() {
	rf.env.Leave(node.ExitFailed, rf.discarded+": the next start sets controllerStorePath aside, and rejoins as a new member")
	rf.env.Exit.Again = true
}

// noticeReplacement discards a store that the cluster has replaced with a newer one of this controller. That
// applies only to a store that was loaded at the start: a controller that began empty may still get the answers
// that rightly refused it before it was taken in.
func (rf *Raft) noticeReplacement() {
	by := rf.mesh.KnownWithAnotherStore()
	if by != "" && rf.loaded {
		rf.guard.Supersede()
		rf.discard(fmt.Sprintf("%s knows this controller with a newer store than %s", by, rf.Local.Identity.Store))
	}
}
