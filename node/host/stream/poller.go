package stream

import (
	"os"
	"sync"
	"sync/atomic"
	"syscall"
)

// pollRound is the most sockets that one round reads.
const pollRound = 128

// pollKey names a reader to the kernel. Unlike a descriptor, it is not reused at once.
type pollKey int32

// Poller reads many streams on one goroutine. It reads only sockets that the kernel reports
// as ready, so no read merely learns that a socket is empty, and no frame wakes a goroutine.
type Poller struct {
	file   *os.File // of the kernel's set, on which Go's own poller waits
	set    syscall.RawConn
	closed atomic.Bool

	mu      sync.Mutex
	readers map[pollKey]*reader
	last    pollKey
}

// NewPoller returns errors.ErrUnsupported on systems other than Linux.
func NewPoller() (*Poller, error) {
	file, err := newPollSet()
	if err != nil {
		return nil, err
	}
	set, err := file.SyscallConn()
	if err != nil {
		_ = file.Close() // it was never used
		return nil, err
	}
	return &Poller{file: file, set: set, readers: map[pollKey]*reader{}}, nil
}

// Run reads until Close. It calls round after it has read each ready socket once.
func (p *Poller) Run(round func()) error {
	var events pollEvents
	var failed error
	keys := make([]pollKey, 0, pollRound)
	err := p.set.Read(func(set uintptr) (done bool) {
		for !p.closed.Load() {
			keys, failed = events.ready(set, keys[:0])
			if len(keys) == 0 {
				return failed != nil
			}
			for _, key := range keys {
				if r := p.reader(key); r != nil {
					r.poll()
				}
			}
			round()
		}
		return true
	})
	if err != nil && !p.closed.Load() {
		return err
	}
	return failed
}

// Close ends Run. The poller's streams are closed first.
func (p *Poller) Close() {
	p.closed.Store(true)
	_ = p.file.Close() // it holds no data
}

func (p *Poller) reader(key pollKey) *reader {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.readers[key]
}

func (p *Poller) add(r *reader, socket syscall.RawConn) (pollKey, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for p.last++; p.readers[p.last] != nil; {
		p.last++
	}
	err := p.control(socket, func(set, fd uintptr) error { return watch(set, fd, p.last) })
	if err == nil {
		p.readers[p.last] = r
	}
	return p.last, err
}

func (p *Poller) remove(key pollKey, socket syscall.RawConn) {
	_ = p.control(socket, unwatch) // a closed socket has left the set by itself
	p.mu.Lock()
	defer p.mu.Unlock()
	delete(p.readers, key)
}

// control calls f while neither descriptor can be closed.
func (p *Poller) control(socket syscall.RawConn, f func(set, fd uintptr) error) error {
	err := os.ErrClosed
	_ = p.set.Control(func(set uintptr) { // it fails only if it is closed
		_ = socket.Control(func(fd uintptr) { err = f(set, fd) })
	})
	return err
}
