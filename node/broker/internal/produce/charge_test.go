package produce

import (
	"runtime"
	"slices"
	"strings"
	"testing"

	"lockstep/node"
	"lockstep/node/broker/internal/names"
	"lockstep/node/broker/internal/sendqueue"
	"lockstep/node/wire"
)

func liveHeap() int64 {
	var m runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&m)
	return int64(m.HeapAlloc)
}

func TestAQueuedSendIsChargedWhatItKeeps(t *testing.T) {
	const sends = 200
	large := props("context", strings.Repeat("p", 8000))
	batch := func(count int, properties string) *wire.Frame {
		f := sendFrame("T", "", batchBody(slices.Repeat([]wire.BatchEntry{{Body: []byte("m"), Properties: properties}}, count)...))
		f.Head.Ext.Set("batch", "true")
		return f
	}
	for name, build := range map[string]func() *wire.Frame{
		"a large body":                  func() *wire.Frame { return sendFrame("T", "", make([]byte, 8000)) },
		"large properties":              func() *wire.Frame { return sendFrame("T", strings.Clone(large), []byte("m")) },
		"a retry":                       func() *wire.Frame { return sendFrame(names.RetryPrefix+"G", "", make([]byte, 8000)) },
		"a batch of small messages":     func() *wire.Frame { return batch(100, "") },
		"a batch with large properties": func() *wire.Frame { return batch(4, large) },
	} {
		pr, before := newPreparer(), liveHeap()
		var frames []*wire.Frame
		var charged int64
		for range sends {
			f := build()
			pr.Prepare(node.Now{}, f, node.Peer{})
			p := f.Prepared.(*preparedSend)
			if p.illegal != nil {
				t.Fatalf("%s: %s", name, p.illegal.Remark)
			}
			inReadBuffer := int64(len(p.header.Properties)) // which this test lacks
			charged += int64(p.ticket.Size+p.ticket.Copies) + sendqueue.QueuedSendOverhead - inReadBuffer
			frames = append(frames, f)
		}
		kept := liveHeap() - before
		runtime.KeepAlive(frames)
		if kept > charged*5/4 || kept < charged*3/4 {
			t.Errorf("%s: a send keeps %d bytes, and is charged %d", name, kept/sends, charged/sends)
		}
	}
}
