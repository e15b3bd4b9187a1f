// Package compression undoes what remoting clients do to large message bodies.
package compression

import (
	"bytes"
	"compress/gzip"
	"compress/zlib"
	"errors"
	"fmt"
	"io"

	"github.com/klauspost/compress/zstd"
	"github.com/pierrec/lz4/v4"
)

// Kind is RocketMQ's number of an algorithm.
type Kind uint8

// The algorithms.
const (
	LZ4 Kind = 1 + iota
	Zstd
	Zlib
	// Gzip is what gRPC clients may use. A sysFlag cannot name it.
	Gzip Kind = 8
)

// KindOf reads the sysFlag of a compressed record. Old clients name no algorithm and use zlib.
func KindOf(sysFlag int32) Kind {
	if kind := Kind(sysFlag >> 8 & 7); kind != 0 {
		return kind
	}
	return Zlib
}

// maxWindow is the largest that zstd's own tool accepts by default.
const maxWindow = 128 << 20

// Inflate returns a body of at most limit bytes.
func Inflate(kind Kind, body []byte, limit int) ([]byte, error) {
	var r io.Reader
	switch kind {
	case LZ4:
		r = lz4.NewReader(bytes.NewReader(body))
	case Zstd:
		return inflateZstd(body, limit)
	case Zlib:
		z, err := zlib.NewReader(bytes.NewReader(body))
		if err != nil {
			return nil, fmt.Errorf("not zlib: %w", err)
		}
		r = z
	case Gzip:
		z, err := gzip.NewReader(bytes.NewReader(body))
		if err != nil {
			return nil, fmt.Errorf("not gzip: %w", err)
		}
		r = z
	default:
		return nil, fmt.Errorf("compression type %d is unknown", kind)
	}
	out, err := io.ReadAll(io.LimitReader(r, int64(limit)+1))
	if len(out) > limit {
		err = fmt.Errorf("more than %d bytes", limit)
	}
	return out, err
}

// inflateZstd decodes into a buffer that grows. Decoding a stream would first allocate the window
// that the sender names, whatever the size of the body.
func inflateZstd(body []byte, limit int) ([]byte, error) {
	z, err := zstd.NewReader(nil, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(maxWindow), zstd.WithDecodeAllCapLimit(true))
	if err != nil {
		return nil, err
	}
	defer z.Close()
	size := 8*len(body) + 1024
	var h zstd.Header
	if h.Decode(body) == nil && h.HasFCS {
		size = int(min(h.FrameContentSize, uint64(limit))) + 1
	}
	for size = min(size, limit); ; size = min(4*size, limit) {
		buffer := make([]byte, 0, size)
		out, err := z.DecodeAll(body, buffer)
		switch {
		case err == nil:
			return out, nil
		case size == limit && errors.Is(err, zstd.ErrDecoderSizeExceeded):
			return buffer[:limit], fmt.Errorf("more than %d bytes", limit)
		case size == limit:
			return buffer[:limit], err
		}
	}
}

// MostInflated bounds what Inflate makes of a body of so many bytes, by the best ratio that the format allows.
func MostInflated(kind Kind, size, limit int) int {
	ratio := 1032 // of deflate
	switch kind {
	case LZ4:
		ratio = 256
	case Zstd:
		ratio = 32 << 10
	}
	return min(size*ratio, limit)
}
