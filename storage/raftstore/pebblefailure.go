package raftstore

import (
	"errors"
	"fmt"
	"sync"

	"github.com/cockroachdb/pebble/v2"
)

// pebbleFailure turns Pebble's ways of failing into one error. Pebble reports a failed
// commit through its logger or by panicking, and retries a failed flush for ever while
// commits stall. After the first failure the database is not called again.
type pebbleFailure struct {
	once   sync.Once
	failed chan struct{} // tidy:allow Pebble fails on its own goroutines
	err    error         // set before failed is closed
}

func newPebbleFailure() *pebbleFailure {
	return &pebbleFailure{failed: make(chan struct{})} // tidy:allow Pebble fails on its own goroutines
}

func (f *pebbleFailure) record(err error) {
	f.once.Do(func() {
		f.err = err
		close(f.failed)
	})
}

// halt records err and parks the calling goroutine, which must neither continue nor retry.
func (f *pebbleFailure) halt(err error) {
	f.record(err)
	select {} // tidy:allow unwinding would release locks that Pebble may not hold
}

// cause is the first failure, or nil.
func (f *pebbleFailure) cause() error {
	select { // tidy:allow Pebble fails on its own goroutines
	case <-f.failed:
		return f.err
	default:
		return nil
	}
}

// guard runs a call into Pebble. It returns when the call does or when Pebble fails;
// after an error the call may still be running.
func (f *pebbleFailure) guard(call func() error) error {
	if err := f.cause(); err != nil {
		return err
	}
	done := make(chan error, 1) // tidy:allow the call may never return
	go func() {
		defer func() {
			if p := recover(); p != nil {
				f.record(fmt.Errorf("pebble: %v", p))
			}
		}()
		done <- call() // tidy:allow the call may never return
	}()
	select { // tidy:allow the call may never return
	case err := <-done:
		return err
	case <-f.failed: // tidy:allow the call may never return
		return f.err
	}
}

func (f *pebbleFailure) backgroundError(err error) {
	if !errors.Is(err, pebble.ErrCancelledCompaction) {
		f.halt(fmt.Errorf("pebble: background error: %w", err))
	}
}

// Infof implements pebble.Logger and drops progress messages.
func (*pebbleFailure) Infof(string, ...any) {}

// Errorf implements pebble.Logger. Failures also reach the caller or backgroundError.
func (*pebbleFailure) Errorf(string, ...any) {}

// Fatalf implements pebble.Logger and does not return.
func (f *pebbleFailure) Fatalf(format string, args ...any) { f.halt(fmt.Errorf(format, args...)) }

// Failed is closed when the database fails, which can happen between requests.
func (s *Pebble) Failed() <-chan struct{} { return s.failure.failed } // tidy:allow Pebble fails on its own goroutines

// Err is the cause of the failure, or nil before Failed is closed.
func (s *Pebble) Err() error { return s.failure.cause() }
