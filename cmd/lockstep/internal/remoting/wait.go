package remoting

import (
	"fmt"
	"io"
	"time"

	"lockstep/internal/program"
)

const (
	// WaitNotice is how long a tool waits in silence.
	WaitNotice = 2 * time.Second
	// waitRepeat is the time between two lines with the same reason.
	waitRepeat = 15 * time.Second
)

// Wait tells the user what a long wait is for.
type Wait struct {
	out          io.Writer
	now          func() time.Time
	began, spoke time.Time
	reason       string
}

// NewWait begins a wait.
func NewWait(out io.Writer, now func() time.Time) *Wait {
	return &Wait{out: out, now: now, began: now(), spoke: now()}
}

// For prints the reason if it is time for another line.
func (w *Wait) For(reason string) {
	now, pause := w.now(), WaitNotice
	if reason == w.reason {
		pause = waitRepeat
	}
	if now.Sub(w.spoke) >= pause {
		w.spoke, w.reason = now, reason
		_, _ = fmt.Fprintf(w.out, "waiting (%v): %s\n", now.Sub(w.began).Truncate(time.Second), program.Printable(reason)) // nobody may be reading
	}
}
