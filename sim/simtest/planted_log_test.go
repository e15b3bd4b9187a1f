package simtest_test

import (
	"bytes"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"strconv"
	"strings"
	"testing"
	"time"

	"lockstep/internal/sample"
	"lockstep/sim/simtest"
	"lockstep/storage/vfs"
)

// A log on one server, with bugs to plant. A second file says how many of its records are acknowledged,
// so the server can tell damage from a torn write. It then refuses to start.

const (
	repeatsFailedSync bug = "repeats a failed sync"
	noChecksums       bug = "has no checksums"
	endsAtReadError   bug = "takes a read error for the end of the log"
	startsAfresh      bug = "takes an empty disk for a new one"
)

// recordSize is that of a number with 22 digits, its checksum and two separators.
const recordSize = 32

func recordOf(n int) []byte {
	digits := fmt.Sprintf("%022d", n)
	return fmt.Appendf(nil, "%s %08x\n", digits, crc32.ChecksumIEEE([]byte(digits)))
}

type logServer struct {
	env     *simtest.Env[int]
	bug     bug
	file    vfs.File
	records []int
	syncing bool
}

func (s *logServer) parse(record []byte) (int, error) {
	digits, _, _ := bytes.Cut(record, []byte(" "))
	n, err := strconv.Atoi(string(digits))
	if s.bug == noChecksums {
		return n, nil
	}
	if err != nil || !bytes.Equal(record, recordOf(n)) {
		return 0, errors.New("a record is damaged")
	}
	return n, nil
}

// start reads the log. used says that this server has acknowledged a record before.
func (s *logServer) start(used bool) error {
	disk := s.env.Disk
	head, err := vfs.ReadFile(disk, "head")
	if errors.Is(err, fs.ErrNotExist) && (!used || s.bug == startsAfresh) {
		s.file, err = disk.Create("log")
		return errors.Join(err, disk.SyncDir("."))
	}
	if err != nil {
		return err
	}
	count, err := s.parse(head)
	if err != nil {
		return err
	}
	s.file, err = disk.Open("log")
	for record := make([]byte, recordSize); err == nil && len(s.records) < count; {
		if _, err := s.file.ReadAt(record, int64(len(s.records))*recordSize); err != nil {
			if s.bug == endsAtReadError {
				break
			}
			return err
		}
		var n int
		n, err = s.parse(record)
		s.records = append(s.records, n)
	}
	return errors.Join(err, disk.SyncDir("."))
}

// Receive appends the client's next number, and answers with the length of the log.
func (s *logServer) Receive(from string, n int) {
	switch {
	case s.syncing:
	case n != len(s.records)+1:
		s.env.Send(from, len(s.records))
	default:
		if _, err := s.file.WriteAt(recordOf(n), int64(len(s.records))*recordSize); err != nil {
			s.env.Exit(err)
			return
		}
		s.syncing = true
		s.env.Sync(s.file, func(err error) { s.synced(from, n, err) })
	}
}

func (s *logServer) synced(from string, n int, err error) {
	if err != nil && s.bug == repeatsFailedSync {
		err = s.file.Sync()
	}
	if err == nil {
		err = vfs.WriteAtomic(s.env.Disk, "head", recordOf(n))
	}
	if err != nil {
		s.env.Exit(err)
		return
	}
	s.syncing, s.records = false, append(s.records, n)
	s.env.Send(from, n)
}

type logClient struct{ acknowledged *int }

func (c logClient) Receive(_ string, n int) { *c.acknowledged = max(*c.acknowledged, n) }

var everyExtraFault = []simtest.Fault{simtest.FailedSync, simtest.ChangedByte, simtest.BadSector, simtest.EmptyDisk}

func logTest(b bug) simtest.Test[int] {
	return simtest.Test[int]{Servers: []string{"s"}, Clients: []string{"c"}, ExtraFaults: everyExtraFault, NewWorld: func() simtest.World[int] {
		acknowledged := 0
		var broken error
		return simtest.World[int]{
			Start: func(env *simtest.Env[int]) (simtest.Node[int], error) {
				if env.Name == "c" {
					every(env, 50*time.Millisecond, func() { env.Send("s", acknowledged+1) })
					return logClient{&acknowledged}, nil
				}
				s := &logServer{env: env, bug: b}
				if err := s.start(acknowledged > 0); err != nil {
					return nil, err
				}
				if len(s.records) < acknowledged {
					broken = fmt.Errorf("the log has lost records: it has %d of %d", len(s.records), acknowledged)
				}
				for i, n := range s.records {
					if n != i+1 {
						broken = fmt.Errorf("the log has a wrong record: %d in place of %d", n, i+1)
					}
				}
				return s, nil
			},
			Invariant: func(map[string]simtest.Node[int]) error { return broken },
		}
	}}
}

func raftOnBadDisks(b bug, extra ...simtest.Fault) simtest.Test[raftMessage] {
	test := raftTest(b, 3, false)
	test.ExtraFaults = extra
	return test
}

// wantHarm expects a shrunk failure within 100 seeds that names the bytes, in its text and on its timeline.
func wantHarm[M any](t *testing.T, test simtest.Test[M], kind simtest.Fault, harm string, mostFaults int) {
	t.Setenv("SIMTEST_SHRINK", "150")
	test.Out = t.TempDir()
	f := failure(t, test.Search(t))
	t.Log(f)
	if !strings.Contains(f.Error(), harm) || f.Faults > mostFaults {
		t.Errorf("want %q and at most %d faults", harm, mostFaults)
	}
	wantInFile(t, f.Plan, string(kind))
	wantInFile(t, f.Timeline, harm, "<title>"+string(kind)+" s")
}

func TestBugsOnBadDisksAreFoundWithin100Seeds(t *testing.T) {
	t.Run(string(repeatsFailedSync), func(t *testing.T) {
		wantHarm(t, logTest(repeatsFailedSync), simtest.FailedSync, "a failed sync drops bytes", 2)
	})
	t.Run(string(noChecksums), func(t *testing.T) {
		wantHarm(t, logTest(noChecksums), simtest.ChangedByte, "the lowest bit of byte", 2)
	})
	t.Run(string(endsAtReadError), func(t *testing.T) {
		test := logTest(endsAtReadError)
		test.Faults = []simtest.Fault{simtest.Crash, simtest.PowerLoss} // DiskErrors would show it too
		wantHarm(t, test, simtest.BadSector, "a bad sector makes bytes", 2)
	})
	t.Run(string(startsAfresh), func(t *testing.T) {
		wantHarm(t, logTest(startsAfresh), simtest.EmptyDisk, "an empty disk replaces", 1)
	})
	t.Run(string(votesAfterWipe), func(t *testing.T) {
		wantHarm(t, raftOnBadDisks(votesAfterWipe, simtest.EmptyDisk), simtest.EmptyDisk, "an empty disk replaces", 4)
	})
}

func TestCorrectProtocolsPassOnBadDisks(t *testing.T) {
	seeds := sample.By(t, 10, 30, 100)
	t.Run("log", func(t *testing.T) {
		test := logTest(noBug)
		test.Seeds = seeds
		test.Run(t)
	})
	t.Run("raft", func(t *testing.T) {
		test := raftOnBadDisks(noBug, simtest.FailedSync, simtest.BadSector, simtest.EmptyDisk) // its state has no checksum
		test.Seeds = seeds / 2
		test.Run(t)
	})
}
