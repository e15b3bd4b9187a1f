package repair

import (
	"testing"
	"time"

	"lockstep/node"
	"lockstep/node/broker/internal/commitlog"
	"lockstep/node/broker/internal/config"
	"lockstep/node/broker/internal/env"
	"lockstep/node/broker/internal/recovery"
	"lockstep/node/broker/internal/repair/phase"
	"lockstep/node/broker/internal/role"
	"lockstep/storage"
)

// checking returns the service of a broker that has not started yet.
func checking() *Service {
	o := config.DefaultOptions()
	e, s := new(env.Env), new(Service)
	e.Connect(&o)
	e.Open()
	e.Begin(node.Now{Mono: node.Time(time.Second)})
	s.Connect(&o, e, new(role.State), new(commitlog.Log), new(commitlog.Store), nil)
	s.starter.check = &startCheck{}
	s.phase.Wait(phase.BeforeLeading, new(storage.Recovered))
	return s
}

// finishDisk answers the disk operations that were issued, and counts them.
func (s *Service) finishDisk(err error) int {
	ops := s.env.Fx.Disk
	s.env.Fx.Disk = nil
	for _, op := range ops {
		s.DiskDone(&storage.Result{Op: op, Err: err})
	}
	return len(ops)
}

func TestNothingIsCopiedUntilTheShownLogIsSaved(t *testing.T) {
	s := checking()
	s.saver.setShown(recovery.Position{Epoch: 1, End: 4096})
	s.saver.settle()
	s.finishDisk(storage.ErrDiskFull)
	if s.starter.mayCopy() {
		t.Fatal("a copy may begin after a failed save")
	}
	s.saver.settle()
	if s.finishDisk(nil) > 0 || s.saver.deadline() == node.Never {
		t.Fatal("the save is repeated at once, or never")
	}
	s.env.Now.Mono = s.saver.deadline()
	s.saver.settle()
	if s.finishDisk(nil) != 1 || !s.starter.mayCopy() {
		t.Error("no copy may begin after the second save")
	}
}

func TestFailedStoreEndsTheWaitForASave(t *testing.T) {
	s := checking()
	s.saver.setAddress("b1:1")
	s.saver.settle()
	s.finishDisk(storage.ErrFailed)
	s.finishDisk(nil)
	if exit := s.phase.Exit(); exit == nil || exit.Code != node.ExitSuspect {
		t.Errorf("exit %+v", exit)
	}
}

func TestFailedWriteEndsTheQuestionToAPeer(t *testing.T) {
	s := checking()
	h := &hole{asking: []string{"b2:1"}, verdicts: map[string]recovery.Verdict{}}
	s.holes.write(h, "b2:1", []byte("record"), 100)
	s.finishDisk(storage.ErrFailed)
	if len(h.asking) > 0 {
		t.Errorf("the hole still awaits %v", h.asking)
	}
}
