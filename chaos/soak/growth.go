package soak

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"

	"lockstep/chaos"
	"lockstep/checker"
)

const (
	samples   = 80
	tolerance = 0.05 // of the early value, beside a resource's slack
	mib       = 1 << 20
)

// resource is something that must not grow.
type resource struct {
	name  string
	slack float64
}

var (
	storedFiles = resource{"files on disk", 6}
	storedMiB   = resource{"MiB on disk", 4}
	gauges      = []struct {
		resource
		metric string
		unit   float64
	}{
		{resource{"resident MiB", 6}, "process_resident_memory_bytes", mib},
		{resource{"heap goal MiB", 3}, "go_memstats_next_gc_bytes", mib},
		{resource{"goroutines", 8}, "go_goroutines", 1},
		{resource{"open files", 6}, "process_open_fds", 1},
	}
)

// series is one daemon's use of a resource over the run.
type series struct {
	daemon string
	resource
	values []float64
}

// quarter is the median of a quarter of the run, counted from 1.
func (s *series) quarter(q int) float64 {
	part := slices.Clone(s.values[(q-1)*len(s.values)/4 : q*len(s.values)/4])
	return checker.Percentile(part, 50)
}

// limit is the most that the last quarter may show. The first quarter is warm-up.
func (s *series) limit() float64 { return s.quarter(2)*(1+tolerance) + s.slack }

func (r *run) note(daemon string, of resource, value float64) {
	i := slices.IndexFunc(r.series, func(s *series) bool { return s.daemon == daemon && s.resource == of })
	if i < 0 {
		i, r.series = len(r.series), append(r.series, &series{daemon: daemon, resource: of})
	}
	r.series[i].values = append(r.series[i].values, value)
}

// sample measures the survivors' processes and stores.
func (r *run) sample(ctx context.Context, _ int) error {
	for _, p := range r.survivors {
		for _, g := range gauges {
			value, err := p.Gauge(ctx, g.metric)
			if err != nil {
				return err
			}
			r.note(p.Name, g.resource, value/g.unit)
		}
	}
	for _, p := range r.survivors[:2] {
		files, size, err := stored(filepath.Join(r.Data, p.Name))
		if err != nil {
			return err
		}
		r.note(p.Name, storedFiles, files)
		r.note(p.Name, storedMiB, size/mib)
	}
	return nil
}

// stored counts the files and folders below dir, and their bytes.
func stored(dir string) (files, size float64, err error) {
	err = filepath.Walk(dir, func(path string, info fs.FileInfo, err error) error {
		if err == nil {
			files, size = files+1, size+float64(info.Size())
		} else if path != dir && errors.Is(err, fs.ErrNotExist) {
			return nil // it has just expired
		}
		return err
	})
	return files, size, err
}

// judgeLeftovers looks for files that crashes have left behind. A broker deletes nothing for a time after each start, so
// the killed ones are compared with the survivor once the kills have ended.
func (r *run) judgeLeftovers(ctx context.Context) error {
	var excess error
	err := chaos.Until(ctx, retention+recoveryWait, "the killed brokers' stores to shrink", func() bool {
		excess = r.leftovers()
		return excess == nil
	})
	return errors.Join(err, excess)
}

// leftovers names the first broker whose store exceeds the survivor's.
func (r *run) leftovers() error {
	usualFiles, usualSize, err := stored(filepath.Join(r.Data, r.survivors[0].Name))
	if err != nil {
		return err
	}
	for _, p := range r.brokers {
		files, size, err := stored(filepath.Join(r.Data, p.Name))
		if err != nil {
			return err
		}
		if files > usualFiles+storedFiles.slack || size > usualSize+storedMiB.slack*mib {
			return fmt.Errorf("%s has %.0f files and %.1f MiB; the broker that was never killed has %.0f and %.1f", p.Name, files, size/mib, usualFiles, usualSize/mib)
		}
	}
	return nil
}

func (r *run) judgeGrowth() (err error) {
	if len(r.series) == 0 || len(r.series[0].values) < samples/2 {
		return errors.New("too few samples: the daemons answered too slowly")
	}
	r.Log.Printf("%-28s %7d %7d %7d %7d %7s", "median of quarter", 1, 2, 3, 4, "limit")
	for _, s := range r.series {
		r.Log.Printf("%-13s %-14s %7.1f %7.1f %7.1f %7.1f %7.1f", s.daemon, s.name, s.quarter(1), s.quarter(2), s.quarter(3), s.quarter(4), s.limit())
		if s.quarter(4) > s.limit() {
			err = errors.Join(err, fmt.Errorf("%s: %s grew from %.1f to %.1f", s.daemon, s.name, s.quarter(2), s.quarter(4)))
		}
	}
	return err
}
