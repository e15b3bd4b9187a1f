// Package sidefile is the format of a store's small text files.
package sidefile

import (
	"bytes"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"strconv"
	"strings"

	"lockstep/storage/vfs"
)

// Side files are small text files of Lockstep's own, written atomically: a title
// line, `key=value` lines in a fixed order, and a last line `crc=XXXXXXXX` over
// everything before it. Text, so that an operator can read them; the CRC tells
// rot from content.

// maxSideFile bounds a side file in bytes.
const maxSideFile = 64 << 10

// Line is one line of a side file.
type Line struct{ key, value string }

// Fields is the decoded content, in order.
type Fields []Line

// Get returns a field, "" when it is absent.
func (s Fields) Get(key string) string {
	for _, f := range s {
		if f.key == key {
			return f.value
		}
	}
	return ""
}

// Number reads a decimal field; absent or malformed is an error.
func (s Fields) Number(key string) (int64, error) {
	v, err := strconv.ParseInt(s.Get(key), 10, 64)
	if err != nil || v < 0 {
		return 0, fmt.Errorf("field %s is %q, not a number", key, s.Get(key))
	}
	return v, nil
}

// Field makes a line of text.
func Field(key, value string) Line { return Line{key, value} }

// FieldInt makes a line with a number.
func FieldInt(key string, v int64) Line { return Line{key, strconv.FormatInt(v, 10)} }

func sideTitle(kind string) string { return "lockstep " + kind + " v1\n" }

func sideSum(b []byte) string { return fmt.Sprintf("crc=%08x\n", crc32.ChecksumIEEE(b)) }

var oneLine = strings.NewReplacer("\n", " ", "\r", " ").Replace

// Encode lays out a side file of the given kind.
func Encode(kind string, fields ...Line) []byte {
	b := []byte(sideTitle(kind))
	for _, f := range fields {
		b = append(b, f.key...)
		b = append(b, '=')
		b = append(b, oneLine(f.value)...)
		b = append(b, '\n')
	}
	return append(b, sideSum(b)...)
}

// Decode checks title and CRC and splits the fields.
func Decode(kind string, b []byte) (Fields, error) {
	if len(b) > maxSideFile {
		return nil, fmt.Errorf("%d bytes, more than %d", len(b), maxSideFile)
	}
	i := bytes.LastIndex(b, []byte("crc="))
	if i < 0 || string(b[i:]) != sideSum(b[:i]) {
		return nil, errors.New("checksum differs")
	}
	body, ok := strings.CutPrefix(string(b[:i]), sideTitle(kind))
	if !ok {
		return nil, fmt.Errorf("title is not %q", strings.TrimSpace(sideTitle(kind)))
	}
	var out Fields
	for line := range strings.Lines(body) {
		key, value, ok := strings.Cut(strings.TrimSuffix(line, "\n"), "=")
		if !ok || key == "" {
			return nil, fmt.Errorf("line %.40q has no key", line)
		}
		out = append(out, Line{key, value})
	}
	return out, nil
}

// Read reads a side file; found is false when it does not exist.
func Read(fsys vfs.FS, name, kind string) (s Fields, found bool, err error) {
	b, err := vfs.ReadFile(fsys, name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, false, nil
	}
	if err != nil {
		return nil, true, fmt.Errorf("read %s: %w", name, err)
	}
	s, err = Decode(kind, b)
	return s, true, err
}
