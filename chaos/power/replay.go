package main

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"log"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
)

const (
	// pointsPerPhase bounds the flushes of one phase before which the power is lost.
	pointsPerPhase = 100
	blockBytes     = 4096
)

// check loses power at points of a recording, and returns the first failure that counts.
func check(w workload, writeLog string, counts func(error) bool) error {
	file, err := os.Open(writeLog)
	if err != nil {
		return err
	}
	r, err := readRecording(bufio.NewReader(file))
	if err = errors.Join(err, file.Close()); err != nil {
		return fmt.Errorf("%s: %w", writeLog, err)
	}
	random := rand.New(rand.NewPCG(1, 1))
	points, err := choosePoints(r, random)
	if err != nil {
		return err
	}
	durable := make([]byte, diskBytes)
	for i, f := range r.flushes {
		if points[i] {
			if err := losePower(w, r.historyAt(f), durable, f.writes, random); counts(err) {
				return fmt.Errorf("before flush %d, in phase %q: %w", i, r.historyAt(f).phase(), err)
			}
		}
		for _, written := range f.writes {
			copy(durable[written.offset:], written.data)
		}
	}
	log.Printf("PASS power losses before %d of %d flushes", len(points), len(r.flushes))
	return nil
}

// choosePoints returns indexes of flushes. It leaves out mkfs, which runs before the first phase.
func choosePoints(r recording, random *rand.Rand) (map[int]bool, error) {
	points, chosen := map[int]bool{}, map[phase]int{}
	for _, i := range random.Perm(len(r.flushes)) {
		p := r.historyAt(r.flushes[i]).phase()
		if p != "" && chosen[p] < pointsPerPhase {
			chosen[p]++
			points[i] = true
		}
	}
	if len(points) == 0 {
		return nil, errors.New("the workload has flushed nothing")
	}
	return points, nil
}

// losePower judges the disk without its cached writes, and with a random part of them.
func losePower(w workload, h history, durable []byte, cached []write, random *rand.Rand) error {
	if err := judgeDisk(w, h, durable, nil); err != nil {
		return err
	}
	blocks := splitIntoBlocks(cached...)
	if len(blocks) < 2 {
		return nil // keeping all is the next point
	}
	h.torn = true
	kept := slices.DeleteFunc(blocks, func(write) bool { return random.IntN(2) == 0 })
	if err := judgeDisk(w, h, durable, kept); err != nil {
		return fmt.Errorf("with %d cached blocks kept: %w", len(kept), err)
	}
	return nil
}

func splitIntoBlocks(writes ...write) (blocks []write) {
	for _, w := range writes {
		offset := w.offset
		for data := range slices.Chunk(w.data, blockBytes) {
			blocks = append(blocks, write{offset: offset, data: data})
			offset += blockBytes
		}
	}
	return blocks
}

func judgeDisk(w workload, h history, durable []byte, kept []write) (err error) {
	dir, err := os.MkdirTemp("", "power")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	image := filepath.Join(dir, "image")
	if err := writeImage(image, durable, kept); err != nil {
		return err
	}
	if err := extract(image, dir); err != nil {
		return err
	}
	return w.judge(dir, h)
}

// writeImage makes a sparse file of a disk, with further writes on top.
func writeImage(name string, disk []byte, further []write) error {
	file, err := os.Create(name)
	if err != nil {
		return err
	}
	zeros := make([]byte, blockBytes)
	used := slices.DeleteFunc(splitIntoBlocks(write{data: disk}), func(w write) bool { return bytes.Equal(w.data, zeros) })
	for _, w := range slices.Concat(used, further) {
		if _, err := file.WriteAt(w.data, w.offset); err != nil {
			return errors.Join(err, file.Close())
		}
	}
	return errors.Join(file.Truncate(int64(len(disk))), file.Close())
}

// extract recovers the file system as a boot does, and copies its files into dir.
func extract(image, dir string) error {
	if out, err := exec.Command("e2fsck", "-p", image).CombinedOutput(); err != nil {
		return fmt.Errorf("e2fsck: %w: %s", err, out)
	}
	dump := exec.Command("debugfs", "-R", "rdump / .", image)
	dump.Dir = dir
	out, err := dump.CombinedOutput()
	// debugfs exits with 0 after most errors. Without one, it prints only its version.
	if err != nil || bytes.Count(out, []byte("\n")) > 1 {
		return errors.Join(err, fmt.Errorf("debugfs: %s", out))
	}
	return nil
}
