package storage

import (
	"reflect"
	"testing"

	"lockstep/internal/ha"
	"lockstep/internal/prng"
	"lockstep/storage/internal/storefs"
)

func TestProbeNamesTheFailedRead(t *testing.T) {
	rnd := prng.New(1)
	for range 200 {
		off, queue := rnd.Between(0, 1<<50), int32(rnd.Intn(1024))
		read := ProbeOf(&Result{Op: Op{Kind: OpRead, Off: storefs.LogOff(off)}, Err: ErrCorrupt})
		if op, ok := read.Op(storefs.LogOff(off + 1)); !ok || op.Kind != OpRead || op.Off != storefs.LogOff(off) {
			t.Fatalf("%q is %+v", read, op)
		}
		if _, ok := read.Op(storefs.LogOff(off)); ok {
			t.Fatalf("%q is read in a log that ends there", read)
		}
		pull := ProbeOf(&Result{Op: Op{Kind: OpPull, Pull: PullArgs{Topic: "%RETRY%g", Queue: queue}}, Pull: PullResult{Next: off}, Err: ErrCorrupt})
		if op, ok := pull.Op(1); !ok || op.Pull.Topic != "%RETRY%g" || op.Pull.Queue != queue || op.Pull.Offset != off {
			t.Fatalf("%q is %+v", pull, op)
		}
	}
}

func FuzzProbe(f *testing.F) {
	for _, s := range []string{"", "17", "-1", "T/0/5", "T/5", "../0/0", "T/-1/0", "T/0/0/0"} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, text string) {
		op, ok := Probe(text).Op(ha.MaxLogOffset)
		if !ok {
			return
		}
		again, _ := ProbeOf(&Result{Op: op, Pull: PullResult{Next: op.Pull.Offset}, Err: ErrCorrupt}).Op(ha.MaxLogOffset)
		if op.Off < 0 || op.Pull.Offset < 0 || op.Pull.Queue < 0 || !reflect.DeepEqual(op, again) {
			t.Errorf("%q is %+v, then %+v", text, op, again)
		}
	})
}
