// Package survey reads the small files of a store, once each, into the facts that package verdict decides on.
// It concludes nothing, and it cannot write.
package survey

import (
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"

	"lockstep/internal/ha"
	"lockstep/storage/internal/checkpoint"
	"lockstep/storage/internal/consumequeue"
	"lockstep/storage/internal/identity"
	"lockstep/storage/internal/sidefile"
	"lockstep/storage/internal/storefs"
	"lockstep/storage/internal/sysrecord"
	"lockstep/storage/internal/tables"
	"lockstep/storage/internal/verdict"
)

// AsideSuffix ends the name under which the last damaged version of a small file is kept.
const AsideSuffix = ".damaged"

// Survey is what was read of a store.
type Survey struct {
	verdict.Facts
	// Whole has the files of which a start needs more than the facts. A file that is not good has its zero value.
	Whole Whole

	disk     Disk
	problems map[string]Problem
}

// Whole is the decoded content of some files.
type Whole struct {
	Store               identity.StoreFile
	Floor               checkpoint.Floor
	FloorState          checkpoint.FloorState
	Queues              consumequeue.List
	Checkpoint          checkpoint.Native
	ClassicRole         identity.ClassicRole
	Epoch, Vote, Repair sidefile.Fields
}

// Problem is what is wrong with a file. Both fields are nil for one that is good or missing.
type Problem struct {
	// Unreadable is the error of the read, and Damaged that of the check.
	Unreadable, Damaged error
}

// Problem returns what is wrong with one of the files.
func (s *Survey) Problem(name string) Problem { return s.problems[name] }

// Take surveys a store. It fails only if it cannot tell whether a mark exists.
func Take(disk Disk, setup verdict.Setup, earlier verdict.Earlier) (*Survey, error) {
	s := &Survey{Facts: verdict.Facts{Setup: setup, Earlier: earlier}, disk: disk, problems: map[string]Problem{}}
	for _, f := range files {
		f.read(s, f.name)
	}
	var barriers, metadata bool
	for _, mark := range []struct {
		name   string
		exists *bool
	}{
		{storefs.NameAbort, &s.Abort},
		{storefs.NameReceivedAcks, &s.ReceivedAcks},
		{storefs.NameOffsetTable + tables.Backup, &s.RocketMQBackup},
		{storefs.NameStore + AsideSuffix, &s.StoreFileAside},
		{path.Join(storefs.DirConsumeQueue, sysrecord.BarrierTopic), &barriers},
		{path.Join(storefs.DirConsumeQueue, sysrecord.MetaTopic), &metadata},
	} {
		var err error
		if *mark.exists, err = disk.Exists(mark.name); err != nil {
			return nil, fmt.Errorf("look for %s: %w", mark.name, err)
		}
	}
	s.SystemQueues = barriers || metadata
	s.NoData = !s.Store.Exists() && s.BrokerIdentity.Exists() && holdsNoData(disk)
	return s, nil
}

// Again reads some of the files anew, after the start has changed them.
func (s *Survey) Again(names ...string) {
	for _, f := range files {
		if slices.Contains(names, f.name) {
			f.read(s, f.name)
		}
	}
}

// read returns a file with its state, and notes its problem.
func read[T any](s *Survey, name string, decode func([]byte) (T, error)) verdict.File[T] {
	delete(s.problems, name)
	b, err := s.disk.ReadFile(name)
	if errors.Is(err, fs.ErrNotExist) {
		return verdict.File[T]{}
	}
	if err != nil {
		if exists, failed := s.disk.Exists(name); !exists && failed == nil { // the device failed before it looked
			return verdict.File[T]{}
		}
		s.problems[name] = Problem{Unreadable: err}
		return verdict.File[T]{State: verdict.Unreadable}
	}
	value, err := decode(b)
	if err != nil {
		s.problems[name] = Problem{Damaged: err}
		return verdict.File[T]{State: verdict.Damaged}
	}
	return verdict.File[T]{State: verdict.Good, Value: value}
}

// validID returns "" for anything but a store id.
func validID(text string) ha.StoreID {
	if id := ha.StoreID(text); sysrecord.ValidStoreID(id) {
		return id
	}
	return ""
}
