package keyquery

import (
	"errors"
	"time"

	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/broker/internal/commitlog"
	"lockstep/node/broker/internal/config"
	"lockstep/node/broker/internal/env"
	"lockstep/node/broker/internal/metadata"
	"lockstep/node/broker/internal/pending"
	"lockstep/node/broker/internal/replog"
	"lockstep/storage"
)

const (
	// batchBytes of log collect before they are indexed. A query indexes them sooner.
	batchBytes = 1 << 20
	// stepBytes bounds one indexing operation.
	stepBytes = 8 << 20
	// maxPause bounds the pause between two steps of a rebuild.
	maxPause = time.Second
)

// Service has at most one disk operation under way, so that it cannot crowd out pulls.
type Service struct {
	o      *config.Options
	env    *env.Env
	role   replog.Admitter
	log    *commitlog.Log
	tables *metadata.Tables
	held   *pending.Store

	busy    bool
	indexed ha.LogOffset // nothing below is left to index
	merging bool         // the index has files to merge
	checked logShape     // when the index last looked at the log
	resume  node.Time    // no indexing before
	failure error        // of the last step
	waiting []*query
	queries int64
}

// logShape changes when the index may have lost something.
type logShape struct {
	min        ha.LogOffset
	generation uint32
	repairs    int64
}

// Connect sets what this part works with. It comes before any other call.
func (s *Service) Connect(o *config.Options, e *env.Env, role replog.Admitter, log *commitlog.Log, tables *metadata.Tables, held *pending.Store) {
	s.o, s.env, s.role, s.log, s.tables, s.held = o, e, role, log, tables, held
}

func (s *Service) shape() logShape {
	return logShape{s.log.Min(), s.log.Generation(), s.log.Scrub.Stats().Repairs}
}

// Backlog is how many log bytes lie behind the index's first gap.
func (s *Service) Backlog() int64 {
	if !s.o.MessageIndexEnable {
		return 0
	}
	return max(0, int64(s.log.Written()-max(s.indexed, s.log.Min())))
}

// Queries counts the queries that were accepted.
func (s *Service) Queries() int64 { return s.queries }

// Waiting counts the queries that wait for their turn.
func (s *Service) Waiting() int { return len(s.waiting) }

// indexDue is when the next indexing step may begin.
func (s *Service) indexDue() node.Time {
	behind := s.Backlog() >= min(batchBytes, s.o.MappedFileSizeCommitLog/4) || s.checked != s.shape() || s.merging
	if !behind || !s.o.MessageIndexEnable || !s.log.Steady() {
		return node.Never
	}
	return s.resume
}

// Settle starts the next disk operation.
func (s *Service) Settle() {
	if !s.busy && s.env.Now.Mono >= s.indexDue() {
		s.index()
	}
	if len(s.waiting) > 0 {
		s.settleQueries()
	}
}

// Deadline is when Settle next has something to do by itself.
func (s *Service) Deadline() node.Time {
	d := node.Never
	if !s.busy {
		d = s.indexDue()
	}
	for _, q := range s.waiting {
		d = min(d, q.expires)
		if s.canStart(q) {
			d = min(d, q.retry)
		}
	}
	return d
}

// index runs one step. The pause after it leaves half of the time to other reads.
func (s *Service) index() {
	began, shape := s.env.Now.Mono, s.shape()
	s.busy = true
	op := storage.Op{Kind: storage.OpIndex, Off: s.log.Written(), Max: int(min(s.Backlog(), stepBytes))}
	s.log.Read(op, func(now node.Now, r storage.Result) {
		s.busy, s.failure = false, nil
		s.resume = now.Mono.Add(min(now.Mono.Sub(began), maxPause))
		switch {
		case r.Err == nil:
			if ha.LogOffset(r.Offset) == s.indexed && !r.More {
				s.resume = now.Mono.Add(retryPause) // no progress
			}
			s.indexed, s.checked = ha.LogOffset(r.Offset), shape
			s.merging = r.More
		case errors.Is(r.Err, storage.ErrStale), errors.Is(r.Err, storage.ErrRange):
			s.resume = now.Mono.Add(retryPause)
		default:
			s.failure, s.resume = r.Err, now.Mono.Add(s.o.DiskRetryPause)
		}
	})
}
