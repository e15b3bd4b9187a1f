package host

import (
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/synctest"
)

type writerFunc func([]byte) (int, error)

func (f writerFunc) Write(p []byte) (int, error) { return f(p) }

func TestLogBufferCountsWhatABlockedOutputLoses(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var got, want strings.Builder
		unblocked := make(chan struct{})
		b := NewLogBuffer(writerFunc(func(p []byte) (int, error) {
			<-unblocked
			return got.Write(p)
		}))
		const kept = 1 + maxLogBytes/1024 // the first line is being written
		for i := range kept + 7 {
			line := fmt.Sprintf("%1023d\n", i)
			if n, err := io.WriteString(b, line); n != len(line) || err != nil {
				t.Fatalf("Write = %d, %v", n, err)
			}
			synctest.Wait()
			if i < kept {
				want.WriteString(line)
			}
		}
		b.Flush() // gives up
		close(unblocked)
		b.Flush()
		if rest, ok := strings.CutPrefix(got.String(), want.String()); !ok || !strings.HasSuffix(rest, " lines=7\n") {
			t.Errorf("kept lines in order: %v, then %.200q", ok, rest)
		}
	})
}

func TestLogBufferResumesAfterErrors(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var got strings.Builder
		b := NewLogBuffer(writerFunc(func(p []byte) (int, error) {
			if string(p) == "lost\n" {
				return 0, io.ErrClosedPipe
			}
			return got.Write(p)
		}))
		for _, line := range []string{"lost\n", "lost\n", "kept\n"} {
			if _, err := io.WriteString(b, line); err != nil {
				t.Fatal(err)
			}
			b.Flush()
		}
		if s := got.String(); !strings.HasPrefix(s, "kept\n") || !strings.HasSuffix(s, " lines=2\n") {
			t.Errorf("output %q", s)
		}
	})
}
