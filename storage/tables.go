package storage

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"strings"

	"lockstep/internal/ha"
	"lockstep/storage/vfs"
)

// The JSON tables under config/ are written for a Java broker that may open the store
// next; the log has the truth. A mark keeps the sums of what Lockstep wrote, so that a
// table that a Java broker changed is told from a cache (rule M2). Before a table is
// replaced the mark names the old content and the new one: whatever a crash leaves is
// Lockstep's own.

// nameTables is the mark.
const nameTables = dirLockstep + "/tables"

// tableFiles are the tables, in the order in which they are read.
var tableFiles = [...]string{NameTopicTable, NameGroupTable, NameOffsetTable}

// tablesMark is the decoded mark.
type tablesMark struct {
	own   [len(tableFiles)]string // sums of what Lockstep wrote, with a space between
	found [len(tableFiles)]string // sum of what another broker left, until it is replaced
	epoch ha.MasterEpoch          // the log's last one when that was found
}

func (m *tablesMark) encode() []byte {
	fields := []sideField{fieldInt("epoch", int64(m.epoch))}
	for i, name := range tableFiles {
		fields = append(fields, field(name, m.own[i]), field(name+" found", m.found[i]))
	}
	return encodeSide("tables", fields...)
}

// readTablesMark reads the mark. One that cannot be read counts as absent.
func readTablesMark(fsys vfs.FS) (m tablesMark, found bool) {
	s, found, err := readSide(fsys, nameTables, "tables")
	if err != nil || !found {
		return m, false
	}
	epoch, err := s.number("epoch")
	for i, name := range tableFiles {
		m.own[i], m.found[i] = s.get(name), s.get(name+" found")
	}
	m.epoch = ha.MasterEpoch(epoch)
	return m, err == nil
}

func (m *tablesMark) write(fsys vfs.FS) error {
	if err := vfs.WriteAtomic(fsys, nameTables, m.encode()); err != nil {
		return fmt.Errorf("write %s: %w", nameTables, mapDisk(err))
	}
	return nil
}

// tableSum names the content of a table.
func tableSum(text []byte) string {
	sum := sha256.Sum256(text)
	return hex.EncodeToString(sum[:16])
}

// changedTables returns the tables that Lockstep did not write, and the last epoch of the
// log when they were found: that is noted at once, because it tells later starts whether
// the group's tables have gone on without them. last is the log's epoch now, empty says
// that the log has no metadata records, visited that it shows another broker's run.
func (s *Store) changedTables(last ha.MasterEpoch, empty, visited bool) (files []ConfigFile, epoch ha.MasterEpoch, err error) {
	m, marked := readTablesMark(s.fsys)
	news, epoch := false, last
	for i, name := range tableFiles {
		text, err := readTable(s.fsys, name)
		if err != nil && empty {
			return nil, 0, err
		}
		if len(text) == 0 {
			continue // a missing table says nothing, and the log rebuilds an unreadable one
		}
		// A Java broker leaves a backup whenever it writes a table; Lockstep leaves none.
		backup, err := vfs.Exists(s.fsys, name+tableBackup)
		if err != nil {
			return nil, 0, err
		}
		sum := tableSum(text)
		foreign := visited || backup || m.found[i] == sum || empty && m.own[i] == ""
		if strings.Contains(m.own[i], sum) || !marked && !foreign {
			s.tables.own[i] = sum
			continue
		}
		files = append(files, ConfigFile{Name: name, Text: text, Unexplained: !foreign, Copy: s.keepAside(name, text)})
		if foreign {
			news, epoch = news || m.found[i] != sum, m.epoch
			m.found[i] = sum
			s.tables.own[i], s.tables.found[i] = m.own[i], sum
		}
	}
	if news {
		m.epoch, epoch = last, last
		err = m.write(s.fsys)
	}
	s.tables.epoch = m.epoch
	return files, epoch, err
}

// keepAside copies a table that is going to be replaced and returns the copy's name. A
// copy that cannot be made is no reason to stay down.
func (s *Store) keepAside(name string, text []byte) string {
	name += ".aside"
	if vfs.WriteAtomic(s.fsys, name, text) != nil {
		return ""
	}
	return name
}

// readTable reads a JSON table, from its backup when the file itself is missing or
// empty (HA contract 5.9).
func readTable(fsys vfs.FS, name string) ([]byte, error) {
	for _, file := range [...]string{name, name + tableBackup} {
		text, err := vfs.ReadFile(fsys, file)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, fmt.Errorf("read %s: %w", file, err)
		}
		if len(text) > 0 {
			return text, nil
		}
	}
	return nil, nil
}

// tableBackup ends the name of the backup that a Java broker keeps of a table.
const tableBackup = ".bak"

// saveTable replaces the table i. The caller holds meta.
func (s *Store) saveTable(i int, text []byte) error {
	sum, m := tableSum(text), s.tables
	if m.own[i] == sum && m.found[i] == "" {
		return s.failing(removeDurably(s.fsys, tableFiles[i]+tableBackup)) // a crash may have left it
	}
	present := m.own[i]
	if m.found[i] != "" {
		present = m.found[i] // its time is over: if it is still there after a crash, it is no news
	}
	m.own[i], m.found[i] = strings.TrimSpace(present+" "+sum), ""
	if err := m.write(s.fsys); err != nil {
		return s.failing(err)
	}
	if err := vfs.WriteAtomic(s.fsys, tableFiles[i], text); err != nil {
		return s.failing(mapDisk(err)) // a full disk leaves the old one
	}
	m.own[i] = sum
	s.tables = m
	return s.failing(removeDurably(s.fsys, tableFiles[i]+tableBackup)) // it is older than what was replaced
}
