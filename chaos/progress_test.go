package chaos

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"lockstep/checker"
)

func TestProgressParsesEachLineOnce(t *testing.T) {
	sent, read := filepath.Join(t.TempDir(), "sent"), filepath.Join(t.TempDir(), "read")
	p, written := newProgress(sent, read), map[string]string{}
	// grow appends to a journal and spoils its earlier lines, so that parsing them again fails.
	grow := func(name, text string) {
		whole := strings.LastIndexByte(written[name], '\n') + 1
		written[name] += text
		if err := os.WriteFile(name, []byte(strings.Repeat("#", whole)+written[name][whole:]), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	type summary struct {
		done, delivered int64
		unread          int
	}
	for _, step := range []struct {
		name, file, text string
		want             summary
	}{
		{"no consumer yet", sent, `{"key":"a","invoke":10,"status":"done"}` + "\n", summary{10, 0, 1}},
		{"half a line", read, `{"kind":"read",`, summary{10, 0, 1}},
		{"its rest", read, `"key":"a","invoke":90}` + "\n", summary{10, 10, 0}},
		{"a delivery before its send", read, `{"kind":"read","key":"b"}` + "\n", summary{10, 10, 0}},
		{"that send", sent, `{"key":"b","invoke":30,"status":"done"}` + "\n", summary{30, 30, 0}},
		{"an older send ends", sent, `{"key":"c","invoke":20,"status":"done"}` + "\n", summary{30, 30, 1}},
		{"a duplicate delivery", read, `{"kind":"read","key":"a"}` + "\n", summary{30, 30, 1}},
		{"an unknown outcome", sent, `{"key":"d","invoke":40,"status":"unknown"}` + "\n", summary{30, 30, 1}},
	} {
		grow(step.file, step.text)
		err := p.update()
		got := summary{done: p.ended[checker.Done].UnixNano(), unread: len(p.unread)}
		if !p.delivered.IsZero() {
			got.delivered = p.delivered.UnixNano()
		}
		if err != nil || got != step.want {
			t.Fatalf("%s: got %+v, %v; want %+v", step.name, got, err, step.want)
		}
	}
	if got := p.ended[checker.Unknown].UnixNano(); got != 40 {
		t.Errorf("the unknown send began at %d", got)
	}
	grow(read, "not json\n")
	if err := p.caughtUp(t.Context()); err == nil || !strings.Contains(err.Error(), read) {
		t.Errorf("a damaged journal: %v", err)
	}
}
