package commitlog

import (
	"cmp"

	"lockstep/internal/ha"
)

// Hold is where the records begin that wait for the next batch, or 0. They cause no write, but
// one that earlier records cause takes them along.
type Hold ha.LogOffset

// Released is the end of the records that are not held, in a log with this end.
func (h Hold) Released(end ha.LogOffset) ha.LogOffset { return cmp.Or(ha.LogOffset(h), end) }
