package main

import (
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"lockstep/scenarios/rehearse"
)

// peakFlags ask a rehearsal for its bandwidth budget.
type peakFlags struct {
	rate, bodyBytes int
	link, disk      string
}

func (f *peakFlags) add(c *cobra.Command) {
	c.Flags().IntVar(&f.rate, "peak-rate", 0, "budget the bandwidth for `N` messages a second to this group")
	c.Flags().IntVar(&f.bodyBytes, "body-bytes", 0, "with --peak-rate: the mean size of a body")
	c.Flags().StringVar(&f.link, "link-bandwidth", "", "with --peak-rate: the `BANDWIDTH` of a broker's link in each direction, such as 1Gbit")
	c.Flags().StringVar(&f.disk, "disk-bandwidth", "", "with --peak-rate: the `BANDWIDTH` at which a broker's disk writes, such as 125MB")
	c.MarkFlagsRequiredTogether("peak-rate", "body-bytes", "link-bandwidth", "disk-bandwidth")
}

// read returns nil if the flags were not given.
func (f *peakFlags) read(cmd *cobra.Command) (peak *rehearse.Peak, err error) {
	if !cmd.Flags().Changed("peak-rate") {
		return nil, nil
	}
	if err := errors.Join(atLeast("peak-rate", f.rate, 1), atLeast("body-bytes", f.bodyBytes, 1)); err != nil {
		return nil, err
	}
	peak = &rehearse.Peak{Rate: f.rate, BodyBytes: f.bodyBytes}
	if peak.Link, err = rehearse.ParseBandwidth(f.link); err != nil {
		return nil, fmt.Errorf("--link-bandwidth %w", err)
	}
	if peak.Disk, err = rehearse.ParseBandwidth(f.disk); err != nil {
		return nil, fmt.Errorf("--disk-bandwidth %w", err)
	}
	return peak, nil
}
