package raftnode

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"

	"lockstep/node/wire"
)

// FrameHead is the size of what precedes the payload in a frame's body:
//
//	1  kind   4  CRC-32C of kind and payload   n  payload
const FrameHead = 5

// smallBody holds the head and a message without entries, such as a heartbeat.
const smallBody = 64

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// NewBody returns a body to append a payload to. It has room for a small message and extra bytes.
func NewBody(extra int) []byte { return make([]byte, FrameHead, smallBody+extra) }

// Frame returns a frame with a copy of payload.
func Frame(kind byte, payload []byte) wire.Frame {
	return Seal(kind, append(NewBody(len(payload)), payload...))
}

// Seal completes a body that began as NewBody.
func Seal(kind byte, body []byte) wire.Frame {
	body[0] = kind
	binary.BigEndian.PutUint32(body[1:], checksum(body))
	return wire.Frame{Link: wire.Raft, Body: body}
}

// Open verifies a frame and returns its parts.
func Open(f *wire.Frame) (kind byte, payload []byte, err error) {
	b := f.Body
	if len(b) < FrameHead {
		return 0, nil, fmt.Errorf("raft frame of %d bytes", len(b))
	}
	if binary.BigEndian.Uint32(b[1:]) != checksum(b) {
		return 0, nil, errors.New("raft frame with a wrong checksum")
	}
	return b[0], b[FrameHead:], nil
}

func checksum(body []byte) uint32 {
	return crc32.Update(crc32.Checksum(body[:1], castagnoli), castagnoli, body[FrameHead:])
}
