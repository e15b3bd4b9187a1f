package damage

import (
	"cmp"
	"fmt"
	"testing"

	"lockstep/sim"
	"lockstep/storage"
	"lockstep/storage/vfs/spoil"
)

// Retention has deleted every barrier, and then brokers lose both epoch files.
func TestEpochFilesAreLostBehindExpiredBarriers(t *testing.T) {
	victims := map[string]func(x *trial) []string{
		"slave":  func(x *trial) []string { return []string{x.playing(Slave)} },
		"master": func(x *trial) []string { return []string{x.master()} },
		"all":    func(x *trial) []string { return x.brokers },
	}
	for _, mode := range modes {
		for name, choose := range victims {
			t.Run(fmt.Sprint(mode, " ", name), func(t *testing.T) {
				story := Story{Mode: mode, play: func(x *trial, _ []images) string { return x.losesEpochFiles(choose) }}
				if wrong := story.Play(*seed); wrong != "" {
					t.Error(wrong)
				}
			})
		}
	}
}

func (t *trial) losesEpochFiles(choose func(*trial) []string) string {
	if lack := t.outrun(t.brokers...); lack != "" {
		return lack
	}
	victims := choose(t)
	t.halt(true, t.brokers...)
	for _, name := range victims {
		for _, file := range []string{storage.NameEpochFile, storage.NameEpochFile + ".bak"} {
			if err := spoil.Apply(t.disk(name), file, spoil.Missing, 0); err != nil {
				return err.Error()
			}
		}
	}
	clear(t.tune) // retention must not pass a slave that is refused
	t.inject(sim.Start, t.brokers...)
	return cmp.Or(t.sendSome(1), t.servesNewest())
}
