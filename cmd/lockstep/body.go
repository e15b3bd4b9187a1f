package main

import (
	"bytes"
	"fmt"
	"io"

	"github.com/klauspost/compress/zstd"
	"github.com/pierrec/lz4/v4"

	"lockstep/node/client"
	"lockstep/node/wire"
)

// maxBody bounds a body after decompression.
const maxBody = wire.MaxFrameBytes

// bodyOf returns a message's body, or a note in its place if it does not decompress.
func bodyOf(m *client.Received) string {
	if m.Compression == client.Uncompressed {
		return string(m.Body)
	}
	body, err := decompress(m.Compression, m.Body)
	if err != nil {
		return fmt.Sprintf("(%d compressed bytes: %v)", len(m.Body), err)
	}
	return string(body)
}

func decompress(kind client.Compression, body []byte) ([]byte, error) {
	var r io.Reader
	switch kind {
	case client.LZ4:
		r = lz4.NewReader(bytes.NewReader(body))
	case client.Zstd:
		z, err := zstd.NewReader(bytes.NewReader(body), zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(128<<20))
		if err != nil {
			return nil, err
		}
		defer z.Close()
		r = z
	case client.Zlib:
		return nil, fmt.Errorf("not zlib, or more than %d bytes", maxBody)
	default:
		return nil, fmt.Errorf("compression type %d is unknown", kind)
	}
	out, err := io.ReadAll(io.LimitReader(r, maxBody+1))
	if len(out) > maxBody {
		err = fmt.Errorf("more than %d bytes", maxBody)
	}
	return out, err
}
