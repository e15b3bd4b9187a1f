package main

import (
	"io"
	"os"
)

// statusLine shows progress. On a terminal each line replaces the last, and other text goes above it.
// Progress is no result, so its errors are dropped.
type statusLine struct {
	w       io.Writer
	inPlace bool
	shown   bool // the cursor stands behind a line of progress
}

func newStatusLine(w io.Writer) *statusLine {
	s := &statusLine{w: w}
	if f, isFile := w.(*os.File); isFile && os.Getenv("TERM") != "dumb" {
		info, err := f.Stat()
		s.inPlace = err == nil && info.Mode()&os.ModeCharDevice != 0
	}
	return s
}

func (s *statusLine) show(line string) {
	if !s.inPlace {
		line += "\n"
	}
	_, _ = io.WriteString(s, line)
	s.shown = s.inPlace
}

func (s *statusLine) clear() {
	if s.shown {
		_, _ = io.WriteString(s.w, "\r\x1b[K")
		s.shown = false
	}
}

// Write implements io.Writer.
func (s *statusLine) Write(p []byte) (int, error) {
	s.clear()
	return s.w.Write(p)
}
