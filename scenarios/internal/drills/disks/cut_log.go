package disks

import (
	"bytes"

	"lockstep/checker"
	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/harness/judge"
	"lockstep/storage"
)

// cutLog tells an unfinished cut from a torn write of the catch-up that follows a finished one. A start reports
// both as damage, and for the torn write it is right to (P5b). Only the unfinished cut leaves old records behind.
type cutLog struct {
	headers map[ha.LogOffset][]byte // of the records before the cut, with the time and the host that stored them
	cutAt   ha.LogOffset            // 0 until the broker reports that the cut has ended
	torn    bool
}

// logReader returns the header's bytes that a disk now holds at an offset.
type logReader func(at ha.LogOffset) []byte

// watchCut notes the records of a broker that is about to cut its log, and examines the first damage that it reports.
func watchCut(r *harness.Run, node string) {
	group, id := harness.GroupOf(node), r.IDOf(node)
	read := func(at ha.LogOffset) []byte { return judge.Written(r.Truth).Actual(group, id, at, storage.MinRecord) }
	c := harness.State[cutLog](r)
	c.headers = map[ha.LogOffset][]byte{}
	r.Truth.Scan(group, id, r.Truth.MinOffset(group, id), func(rec *checker.Record) { c.headers[rec.Log] = bytes.Clone(read(rec.Log)) })

	atNode := func(e event.Event) bool { return e.Node == node }
	r.On(event.Truncated, atNode, func(e event.Event) { c.cutAt = e.Off })
	r.On(event.DamageFound, atNode, func(e event.Event) { c.torn = c.isTornWrite(e.Off, read) })
}

// isTornWrite reports whether damage lies behind a cut that has ended, and of which no record has come back.
func (c *cutLog) isTornWrite(damage ha.LogOffset, read logReader) bool {
	for at, header := range c.headers {
		if at >= c.cutAt && bytes.Equal(read(at), header) {
			return false
		}
	}
	return c.cutAt > 0 && damage >= c.cutAt
}
