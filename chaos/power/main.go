// Command power checks the stores, and the simulator's model of a disk, against a power loss on ext4.
// .ci/guest runs it.
//
//	power record WORKLOAD LOCKSTEP DEVICE MOUNT SCRATCH
//	power check WORKLOAD WRITE-LOG
//	power expect-loss WORKLOAD WRITE-LOG
//
// "record" runs a workload on a file system whose device is Linux's dm-log-writes. That target logs a
// write only when a flush has made it durable. After each acknowledgement, the workload adds a mark to
// the same log. Only one daemon uses the device, so that no other's syncs can stand in for its own.
//
// "check" replays the log, and stops before a flush. The disk is then as a power loss would leave it
// that drops the whole write cache. It also tries the disk with a random half of the cached blocks.
// e2fsck replays ext4's journal, debugfs copies the files out, and the workload judges them by the marks
// up to that point. None of this needs a mount.
//
// "expect-loss" is the control, for a build that lacks a sync. It succeeds if an acknowledged write is lost.
package main

import (
	"errors"
	"fmt"
	"log"
	"os"

	"lockstep/storage/raftstore"
)

// workload is something that writes to the recorded disk.
type workload interface {
	record(r *recorder) error
	// judge looks at the files that a power loss has left in dir.
	judge(dir string, h history) error
}

var workloads = map[string]workload{
	"broker":            brokerWorkload{},
	"controller-pebble": controllerWorkload{store: raftstore.StorePebble},
	"controller-file":   controllerWorkload{store: raftstore.StoreFile},
	"model":             modelWorkload{},
}

var (
	errLost  = errors.New("an acknowledged write is lost")
	errUsage = errors.New("usage: power record|check|expect-loss broker|controller-pebble|controller-file|model ARGUMENTS; see go doc")
)

func main() {
	log.SetFlags(0)
	if err := run(os.Args[1:]); err != nil {
		log.Fatal(err)
	}
}

func run(args []string) error {
	if len(args) < 3 || workloads[args[1]] == nil {
		return errUsage
	}
	verb, w := args[0], workloads[args[1]]
	log.SetPrefix(args[1] + ": ")
	switch {
	case verb == "record" && len(args) == 6:
		r := &recorder{lockstep: args[2], device: args[3], mount: args[4], scratch: args[5]}
		err := w.record(r)
		return errors.Join(err, r.killAll())
	case verb == "check":
		return check(w, args[2], func(err error) bool { return err != nil })
	case verb == "expect-loss":
		// A store can miss a synced record before anything is acknowledged, which does not show that a loss is found.
		err := check(w, args[2], func(err error) bool { return errors.Is(err, errLost) })
		if !errors.Is(err, errLost) {
			return fmt.Errorf("the missing sync was not found; the check's error is %v", err)
		}
		log.Printf("the missing sync was found: %v", err)
		return nil
	}
	return errUsage
}
