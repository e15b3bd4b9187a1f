package stream

import (
	"bytes"
	"net"

	"lockstep/node/wire"
)

// maxDirectBytes bounds what WriteNow encodes on its caller's goroutine.
const maxDirectBytes = 512 << 10

// WriteNow writes frames on the caller's goroutine if the stream is plain TCP and nothing is
// queued, which saves waking the writer. It never blocks: the writer gets what the socket does
// not take. Frames that it leaves in the slice are for Send. scratch is reused between calls.
func (s *Stream) WriteNow(frames *[]wire.Frame, scratch *[]byte) {
	o := &s.out
	o.mu.Lock()
	defer o.mu.Unlock()
	conn, plain := s.conn.(*net.TCPConn)
	if !plain || o.bytes > 0 || o.finishing {
		return
	}
	buf := (*scratch)[:0]
	raw, err := conn.SyscallConn()
	for i := 0; i < len(*frames) && err == nil; i++ {
		if len(buf)+len((*frames)[i].Body) > maxDirectBytes {
			return
		}
		buf, err = wire.AppendFrame(buf, &(*frames)[i], wire.JSON)
	}
	*scratch = buf
	written := 0
	if err != nil || raw.Control(func(fd uintptr) { written, _ = writeSocket(fd, buf) }) != nil || written <= 0 {
		return // the writer waits for room, or reports the error
	}
	s.wrote(written)
	clear(*frames)
	*frames = (*frames)[:0]
	if written < len(buf) {
		o.rest = bytes.Clone(buf[written:])
		s.waits(len(o.rest))
		o.signal()
	}
}
