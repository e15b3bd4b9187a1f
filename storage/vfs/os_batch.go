//go:build unix

package vfs

import (
	"cmp"
	"errors"
	"sync"
)

const (
	// Concurrent workers overlap the device's latency, and share journal commits and cache flushes.
	maxWorkers     = 8
	itemsPerWorker = 16
	// syncfsFrom is the number of names from which the whole file system is synced. That also
	// waits for other programs' writes, so it pays only for many.
	syncfsFrom = 1024
)

var _ Batcher = (*osFS)(nil)

// Each implements Batcher. ErrTooManyFiles is returned only if nothing else failed.
func (o *osFS) Each(n int, work func(int) error) error {
	workers := min(n/itemsPerWorker+1, maxWorkers, o.FileLimit()/64+1)
	errs := make([]error, workers)
	var wg sync.WaitGroup
	for w := range workers {
		wg.Go(func() {
			for i := n * w / workers; i < n*(w+1)/workers && errs[w] == nil; i++ {
				errs[w] = work(i)
			}
		})
	}
	wg.Wait()
	for _, err := range errs {
		if err != nil && !errors.Is(err, ErrTooManyFiles) {
			return err
		}
	}
	return cmp.Or(errs...)
}

// SyncAll implements Batcher.
func (o *osFS) SyncAll(files, dirs []string) error {
	names := len(files) + len(dirs)
	if names >= syncfsFrom {
		if done, err := o.syncFileSystem(files, dirs); done || err != nil {
			return err
		}
	}
	return o.Each(names, func(i int) error {
		if i < len(files) {
			return SyncEach(o, files[i:i+1], nil)
		}
		return o.SyncDir(dirs[i-len(files)])
	})
}
