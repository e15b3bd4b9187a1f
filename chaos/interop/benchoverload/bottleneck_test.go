package main

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"testing"
)

func TestCleanupGoesOnAfterAFailure(t *testing.T) {
	var undo cleanup
	var order []int
	busy := errors.New("busy")
	for i, err := range []error{nil, busy, nil} {
		undo.add(func() error {
			order = append(order, i)
			return err
		})
	}
	if err := undo.run(); !errors.Is(err, busy) {
		t.Errorf("error = %v, want %v", err, busy)
	}
	if want := []int{2, 1, 0}; !slices.Equal(order, want) {
		t.Errorf("order = %v, want %v", order, want)
	}
}

func TestLimitInBothVersionsOfControlGroups(t *testing.T) {
	for file, want := range map[string]string{
		"blkio/g/blkio.throttle.write_bps_device": "7:1 500000",
		"g/io.max": "7:1 wbps=500000",
	} {
		root := t.TempDir()
		path := filepath.Join(root, file)
		if err := os.MkdirAll(filepath.Dir(path), 0o750); err != nil {
			t.Fatal(err)
		}
		controller := findController(root)
		cgroup := filepath.Join(controller.root, "g")
		if err := controller.limit(cgroup, "7:1", "500000"); !errors.Is(err, fs.ErrNotExist) {
			t.Errorf("without %s: error = %v, want %v", file, err, fs.ErrNotExist)
		}
		if err := errors.Join(os.WriteFile(path, nil, 0o600), controller.limit(cgroup, "7:1", "500000")); err != nil {
			t.Fatal(err)
		}
		if got, err := os.ReadFile(path); string(got) != want {
			t.Errorf("%s = %q (%v), want %q", file, got, err, want)
		}
	}
}

func TestParseLimits(t *testing.T) {
	link, volume := links{rate: 16_000_000}, volumes{rate: 2_000_000}
	got, err := parseLimits("volumes,links", link, volume)
	if want := []bottleneck{volume, link}; !slices.Equal(got, want) {
		t.Errorf("limits = %v (%v), want %v", got, err, want)
	}
	for _, list := range []string{"", "disks", "links,"} {
		if _, err := parseLimits(list, link, volume); err == nil {
			t.Errorf("%q is accepted", list)
		}
	}
	if _, err := parseLimits("volumes", link, volumes{rate: 0}); err == nil {
		t.Error("a rate of 0, which the kernel takes as no limit, is accepted")
	}
}
