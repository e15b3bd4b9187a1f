package raftnode

import (
	"fmt"

	"go.etcd.io/raft/v3"

	"lockstep/internal/invariant"
)

// raftLogger drops raft's chatter; the machine emits its own events. A panic of raft
// is a broken invariant of this process.
type raftLogger struct{}

func (raftLogger) Debug(...any)            {}
func (raftLogger) Debugf(string, ...any)   {}
func (raftLogger) Error(...any)            {}
func (raftLogger) Errorf(string, ...any)   {}
func (raftLogger) Info(...any)             {}
func (raftLogger) Infof(string, ...any)    {}
func (raftLogger) Warning(...any)          {}
func (raftLogger) Warningf(string, ...any) {}
func (raftLogger) Fatal(v ...any)          { invariant.That(false, "raft: %s", fmt.Sprint(v...)) }
func (raftLogger) Fatalf(f string, v ...any) {
	invariant.That(false, "raft: %s", fmt.Sprintf(f, v...))
}
func (raftLogger) Panic(v ...any)            { invariant.That(false, "raft: %s", fmt.Sprint(v...)) }
func (raftLogger) Panicf(f string, v ...any) { invariant.That(false, "raft: %s", fmt.Sprintf(f, v...)) }

var _ raft.Logger = raftLogger{}
