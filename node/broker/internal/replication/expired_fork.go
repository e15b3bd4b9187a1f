package replication

import (
	"lockstep/node/broker/internal/config"
	"lockstep/node/wire"
)

// forkExpired reports whether a slave's log forked off before this log's first byte: that
// byte belongs to another epoch there. A deposed master's unconfirmed tail can reach that far.
func (ms *Master) forkExpired(h *wire.Replica) bool {
	ours, _, known := ms.log.Epochs().At(ms.log.Min(), ms.log.End())
	theirs, _, held := h.Epochs.At(ms.log.Min(), h.Offset)
	return ms.o.Mode == config.ModeController && ms.log.Min() > 0 && known && held && ours.Epoch != theirs.Epoch
}

// outlived reports whether the master's retention has passed everything that this slave
// must keep (P19). A tail beyond that may go only if it is unconfirmed and of the same log.
func (sl *Slave) outlived(refusal *wire.Replica) bool {
	return refusal.Min > sl.log.End() ||
		refusal.Log != "" && refusal.Log == sl.store.Lineage() && sl.GuardCut(refusal.Min, nil) == ""
}
