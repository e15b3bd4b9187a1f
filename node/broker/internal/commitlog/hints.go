package commitlog

import (
	"time"

	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/storage"
)

// The hints are saved when one has moved by a step, so an idle broker writes none. A restart reads again what
// lies between the file and the truth: a step, or what came within hintPause.
const (
	hintPause        = 5 * time.Second
	stepsPerSegment  = 32
	minHintStepBytes = 256 << 10
)

// hintFile is the last content of storage.NameHints, and when the next may follow.
type hintFile struct {
	saved storage.Hints
	next  node.Time
}

// hintStep is the least amount of log that is worth a write of the file.
func (cl *Log) hintStep() ha.LogOffset {
	return ha.LogOffset(max(cl.o.MappedFileSizeCommitLog/stepsPerSegment, minHintStepBytes))
}

// saveHints follows each measurement of the disk, and so needs no timer.
func (cl *Log) saveHints() {
	f := &cl.hints
	if cl.env.Now.Mono < f.next || !cl.Steady() || !cl.store.TakesCaches() {
		return
	}
	now := storage.Hints{Store: cl.store.id.Store, Scrub: cl.Scrub.hint(), Marks: cl.repeats.Hint()}
	moved := func(from, to ha.LogOffset) bool { return max(from-to, to-from) >= cl.hintStep() }
	scrubMoved := moved(f.saved.Scrub.Next, now.Scrub.Next) || moved(f.saved.Scrub.Reached, now.Scrub.Reached)
	if scrubMoved || moved(f.saved.Marks.From, now.Marks.From) {
		f.saved, f.next = now, cl.env.Now.Mono.Add(hintPause)
		cl.store.Save(saveHints, now.Encode())
	}
}
