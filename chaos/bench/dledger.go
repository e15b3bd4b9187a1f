package bench

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"

	"lockstep/chaos"
)

const (
	dledgerName = "dledger.ratio"
	dledgerAim  = 0.7
	// modeRounds is how often the load alternates between the modes, so that noise hits both.
	modeRounds = 4
)

// compareModes measures DLedger mode's send rate as a share of controller mode's.
func (o Options) compareModes(ctx context.Context) (err error) {
	var masters [2]string
	for i, mode := range []string{"controller", "dledger"} {
		r := &running{Options: o}
		r.cluster, err = chaos.Start(ctx, chaos.Options{Bin: o.Bin, Data: filepath.Join(o.Data, mode), Flush: syncFlush, Segment: segment, Heartbeat: heartbeat, Log: o.Log, DLedger: mode == "dledger"})
		if err == nil {
			defer func() { err = errors.Join(err, r.cluster.Stop()) }()
			err = r.prepare(ctx)
		}
		if err != nil {
			return fmt.Errorf("%s mode: %w", mode, err)
		}
		masters[i] = r.master.Addr
	}
	before, err := ReadMachine()
	if err != nil {
		return err
	}
	var rates [2]float64
	for turn := range 2 * modeRounds {
		got, err := Drive(ctx, masters[turn%2], aims[0].load, o.Warm/modeRounds, o.Lasts/modeRounds)
		if err != nil {
			return err
		}
		if got.Refused > 0 || got.PerSecond == 0 {
			return fmt.Errorf("%s: %.0f sends a second and %d answers that were no SEND_OK: %s", dledgerName, got.PerSecond, got.Refused, got.Remark)
		}
		rates[turn%2] += got.PerSecond / modeRounds
	}
	after, err := ReadMachine()
	if err != nil {
		return err
	}
	o.Report(Row{Name: dledgerName, What: "DLedger mode's send rate over controller mode's: " + describe(&aims[0], syncFlush), Unit: "ratio",
		Measured: rates[1] / rates[0], Aim: dledgerAim, Busy: after.Busy(before), Note: fmt.Sprintf("%.0f against %.0f msg/s", rates[1], rates[0])})
	return nil
}
