// Package salvage keeps the bytes that a replica cuts from its log, in case they hold the
// last copy of an acknowledged message (R7).
//
// The newest cut is in lockstep/salvaged, and earlier ones in salvaged.1, salvaged.2 and so
// on, oldest first. A file has one line of text with the log offset, and then the log's bytes.
package salvage

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strconv"
	"strings"

	"lockstep/internal/ha"
	"lockstep/storage/internal/commitlog"
	"lockstep/storage/internal/consumequeue"
	"lockstep/storage/internal/record"
	"lockstep/storage/internal/storefs"
	"lockstep/storage/internal/sysrecord"
	"lockstep/storage/vfs"
)

// Name is the file of the newest cut.
const Name = storefs.DirLockstep + "/salvaged"

// The oldest files go when either limit is passed.
const (
	maxTotalBytes = 256 << 20
	maxFiles      = 64
)

const title = "lockstep salvaged v1 offset="

// Kept says what a cut has kept aside.
type Kept struct {
	From, To ha.LogOffset
	Messages int
	// Undelivered counts those of them that consumers may never get.
	Undelivered int
	// Missing says why a part of the cut, or all of it, was not kept; "" when all was.
	Missing string
}

// File is one cut.
type File struct {
	Name   string
	Offset ha.LogOffset
	Reason string
	log    []byte
}

// Mark says what is known of the records below an offset. It stands at the end of a file's reason,
// where earlier releases take it for text.
type Mark string

const (
	// Shared records are in the group's log, or have expired from it.
	Shared Mark = "; confirmed below "
	// Shown records were confirmed on this replica, but an unclean election may have lost them since.
	Shown Mark = "; readable below "
)

// Add appends the mark to a reason.
func (m Mark) Add(reason string, below ha.LogOffset) string {
	return fmt.Sprintf("%s%s%d", reason, m, below)
}

func (f *File) marked(m Mark, r *record.Record) bool {
	i := strings.LastIndex(f.Reason, string(m))
	if i < 0 {
		return false
	}
	below, err := strconv.ParseInt(f.Reason[i+len(m):], 10, 64)
	return err == nil && int64(r.Physical) < below
}

// Confirmed reports whether consumers could get a record, or will get it from the group.
// A pending message is not readable and does not expire, so it needs the proof that the group has it.
func (f *File) Confirmed(r *record.Record) bool {
	pending := string(r.Topic) == consumequeue.PendingTopic
	wasReadable := !pending && f.marked(Shown, r)
	return f.marked(Shared, r) || wasReadable
}

// Undelivered counts the messages that are not known to have been confirmed.
func (f *File) Undelivered() (n int) {
	f.Messages(func(r *record.Record) {
		if !f.Confirmed(r) {
			n++
		}
	})
	return n
}

// Messages calls visit for each valid record but Lockstep's own, and returns how many bytes
// are no record.
func (f *File) Messages(visit func(*record.Record)) (damaged int) {
	var found record.Found // visit makes it escape, and damage is passed one byte at a time
	for i := 0; i < len(f.log); {
		found = record.Next(f.log[i:], f.Offset+ha.LogOffset(i), record.Check{MaxRecord: len(f.log)})
		switch r := &found.Record; found.Kind {
		case record.FoundRecord:
			if t := string(r.Topic); t != sysrecord.MetaTopic && t != sysrecord.BarrierTopic && t != sysrecord.RaftTopic && !r.Skipped() {
				visit(r)
			}
			i += found.Size
		case record.FoundBlank:
			i += record.BlankHeader // zeros follow
		default:
			if f.log[i] != 0 {
				damaged++
			}
			i++
		}
	}
	return damaged
}

// Keep saves the log range [from, to), at most its first commitlog.MaxSalvage bytes. It returns
// nil if they hold neither a message nor damage. Sectors that cannot be read are kept as zeros.
//
// Lockstep's own records alone are saved only while the store's claim is broken. Such a store cuts
// more than the tail of a deposed master, and may have the last good copy of any record.
func Keep(fsys vfs.FS, log *commitlog.Reader, from, to int64, reason string) (*Kept, error) {
	stop := min(to, from+commitlog.MaxSalvage)
	text := fmt.Appendf(nil, "%s%d reason=%s\n", title, from, strings.ReplaceAll(reason, "\n", " "))
	head := len(text)
	text = append(text, make([]byte, max(stop-from, 0))...)
	f := File{Offset: storefs.LogOff(from), Reason: reason, log: text[head:]}
	fillReadable(log, f.log, from, vfs.SectorSize)
	kept := &Kept{From: f.Offset, To: storefs.LogOff(stop), Undelivered: f.Undelivered()}
	if f.Messages(func(*record.Record) { kept.Messages++ }) == 0 && kept.Messages == 0 && stop == to {
		return nil, keepOwnRecords(fsys, &f, text)
	}
	if stop < to {
		kept.Missing = fmt.Sprintf("the %d bytes behind them exceed the limit", to-stop)
	}
	err := storefs.MapDisk(write(fsys, text))
	if errors.Is(err, storefs.ErrDiskFull) { // the replica could neither follow nor delete old segments
		return &Kept{From: f.Offset, To: f.Offset, Missing: "the disk is full"}, nil
	}
	return kept, err
}

// keepOwnRecords saves a cut without messages, if a repair may need it. Operators need not hear of it.
func keepOwnRecords(fsys vfs.FS, f *File, text []byte) error {
	if !slices.ContainsFunc(f.log, func(x byte) bool { return x != 0 }) {
		return nil
	}
	broken, err := vfs.Exists(fsys, storefs.NameBrokenClaim)
	if broken {
		err = write(fsys, text)
	}
	if err = storefs.MapDisk(err); errors.Is(err, storefs.ErrDiskFull) {
		return nil
	}
	return err
}

// write makes text the newest file.
func write(fsys vfs.FS, text []byte) error {
	older, err := numbers(fsys)
	if err != nil {
		return err
	}
	switch last, err := vfs.ReadFile(fsys, Name); {
	case bytes.Equal(last, text): // a crash came between this and the cut
		return fsys.SyncDir(storefs.DirLockstep)
	case !errors.Is(err, fs.ErrNotExist):
		older = append(older, slices.Max(append(older, 0))+1)
		if err := errors.Join(fsys.Rename(Name, numbered(older[len(older)-1])), fsys.SyncDir(storefs.DirLockstep)); err != nil {
			return err
		}
	}
	total := int64(len(text))
	for i, n := range slices.Backward(older) {
		if info, err := fsys.Stat(numbered(n)); err == nil {
			total += info.Size()
		}
		if total > maxTotalBytes || len(older)-i >= maxFiles {
			if err := fsys.Remove(numbered(n)); err != nil {
				return err
			}
		}
	}
	return vfs.WriteAtomic(fsys, Name, text)
}

func numbered(n int) string { return Name + "." + strconv.Itoa(n) }

// numbers lists the older files, ascending.
func numbers(fsys vfs.FS) ([]int, error) {
	names, err := storefs.ListDir(fsys, storefs.DirLockstep)
	var out []int
	for _, name := range names {
		name = storefs.DirLockstep + "/" + name
		if n, err := strconv.Atoi(strings.TrimPrefix(name, Name+".")); err == nil && n > 0 && numbered(n) == name {
			out = append(out, n)
		}
	}
	slices.Sort(out)
	return out, err
}

// files lists the names that cuts may have, oldest first.
func files(fsys vfs.FS) (names []string, err error) {
	older, err := numbers(fsys)
	for _, n := range older {
		names = append(names, numbered(n))
	}
	return append(names, Name), err
}

// Each calls visit for each file, oldest first, until it returns an error.
func Each(fsys vfs.FS, visit func(*File) error) error {
	names, err := files(fsys)
	if err != nil {
		return err
	}
	for _, name := range names {
		text, err := vfs.ReadFile(fsys, name)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		var f File
		if err == nil {
			f, err = decode(name, text)
		}
		if err == nil {
			err = visit(&f)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func decode(name string, text []byte) (File, error) {
	line, log, _ := bytes.Cut(text, []byte{'\n'})
	rest, titled := strings.CutPrefix(string(line), title)
	number, reason, _ := strings.Cut(rest, " reason=")
	offset, err := strconv.ParseUint(number, 10, 62)
	if !titled || err != nil {
		return File{}, storefs.Damaged(name, "its first line names no log offset", "correct that line, or move the file away")
	}
	return File{Name: name, Offset: ha.LogOffset(offset), Reason: reason, log: log}, nil
}
