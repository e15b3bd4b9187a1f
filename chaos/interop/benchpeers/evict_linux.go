package main

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"unsafe"

	"golang.org/x/sys/unix"
)

// evictFiles drops the files below dir from the page cache. The kernel keeps pages that are dirty or
// mapped, so they are first written, and taken out of the daemons' mappings.
func evictFiles(dir string, pids []int) error {
	if _, err := flushDisk(dir); err != nil {
		return err
	}
	for _, pid := range pids {
		if err := pageOut(pid, dir); err != nil {
			return fmt.Errorf("page out the mapped files of daemon %d, which needs root and Linux 5.10: %w", pid, err)
		}
	}
	return filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err == nil && entry.Type().IsRegular() {
			err = dropCache(path)
		}
		if errors.Is(err, fs.ErrNotExist) {
			return nil // a daemon has removed it meanwhile
		}
		return err
	})
}

func dropCache(path string) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	return errors.Join(unix.Fadvise(int(f.Fd()), 0, 0, unix.FADV_DONTNEED), f.Close())
}

// mapping is a range of another process's addresses, laid out as the kernel's iovec.
type mapping struct{ start, length uintptr }

// pageOut takes the pages of the files below dir out of a process's mappings.
func pageOut(pid int, dir string) error {
	mappings, err := mappingsBelow(pid, dir)
	if len(mappings) == 0 || err != nil {
		return err
	}
	process, err := unix.PidfdOpen(pid, 0)
	if err != nil {
		return err
	}
	for _, m := range mappings {
		_, _, errno := unix.Syscall6(unix.SYS_PROCESS_MADVISE, uintptr(process), uintptr(unsafe.Pointer(&m)), 1, unix.MADV_PAGEOUT, 0, 0)
		if errno != 0 {
			err = os.NewSyscallError("process_madvise", errno)
		}
	}
	return errors.Join(err, unix.Close(process))
}

func mappingsBelow(pid int, dir string) (mappings []mapping, err error) {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/maps", pid))
	for line := range strings.Lines(string(text)) {
		if !strings.Contains(line, " "+dir+"/") {
			continue
		}
		var start, end uintptr
		if _, err := fmt.Sscanf(line, "%x-%x", &start, &end); err != nil {
			return nil, err
		}
		mappings = append(mappings, mapping{start, end - start})
	}
	return mappings, err
}
