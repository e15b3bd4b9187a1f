package main

import (
	"io"
	"os/signal"
	"syscall"

	"github.com/spf13/cobra"

	"lockstep/node/host"
)

// bufferStderr protects a long-running command from a full or closed stderr pipe.
// The command's final error goes through the buffer too, and run flushes it.
func bufferStderr(cmd *cobra.Command) *host.LogBuffer {
	signal.Ignore(syscall.SIGPIPE)
	b := host.NewLogBuffer(cmd.ErrOrStderr())
	cmd.Root().SetErr(b)
	return b
}

// flushOutput flushes w if it is buffered.
func flushOutput(w io.Writer) {
	if b, ok := w.(*host.LogBuffer); ok {
		b.Flush()
	}
}
