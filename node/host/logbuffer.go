package host

import (
	"bytes"
	"io"
	"log/slog"
	"sync"
	"time"
)

const (
	// maxLogBytes bounds the log lines that wait behind the write in progress.
	maxLogBytes = 1 << 20
	// logFlushTimeout bounds how long a blocked log delays the end of a process.
	logFlushTimeout = time.Second
)

// LogBuffer is a writer that never blocks and never fails, so that a stalled log reader
// cannot stall a node. It drops and counts the lines that its destination does not take.
type LogBuffer struct {
	out io.Writer

	mu      sync.Mutex
	pending []byte
	dropped int           // lines lost since the last warning
	drained chan struct{} // closed when pending is written; nil while nothing is being written
	log     *slog.Logger
}

// NewLogBuffer returns a buffer that writes to out in the background.
func NewLogBuffer(out io.Writer) *LogBuffer {
	b := &LogBuffer{out: out}
	b.log = slog.New(slog.NewTextHandler(b, nil))
	return b
}

// ReportTo sets the logger that warns about dropped lines once writes succeed again.
// By default the warning is a text line in the buffer itself.
func (b *LogBuffer) ReportTo(log *slog.Logger) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.log = log
}

// Write queues all of p, or drops all of it.
func (b *LogBuffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if len(b.pending)+len(p) > maxLogBytes {
		b.dropped += countLines(p)
		return len(p), nil
	}
	b.pending = append(b.pending, p...)
	if b.drained == nil {
		b.drained = make(chan struct{})
		go b.drain()
	}
	return len(p), nil
}

func (b *LogBuffer) drain() {
	b.mu.Lock()
	defer b.mu.Unlock()
	for len(b.pending) > 0 {
		batch := b.pending
		b.pending = nil
		b.mu.Unlock()
		n, err := b.out.Write(batch)
		b.mu.Lock()
		b.dropped += countLines(batch[n:])
		// The warning needs room, or it would be dropped with its count.
		if err == nil && b.dropped > 0 && len(b.pending) < maxLogBytes/2 {
			log, dropped := b.log, b.dropped
			b.dropped = 0
			b.mu.Unlock()
			log.Warn("log lines were dropped because the output was blocked or failed", "lines", dropped)
			b.mu.Lock()
		}
	}
	close(b.drained)
	b.drained = nil
}

// Flush waits until the queued lines are written, for at most a second.
func (b *LogBuffer) Flush() {
	b.mu.Lock()
	drained := b.drained
	b.mu.Unlock()
	if drained == nil {
		return
	}
	select {
	case <-drained:
	case <-time.After(logFlushTimeout):
	}
}

func countLines(p []byte) int { return bytes.Count(p, []byte{'\n'}) }
