package authority

import (
	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/internal/invariant"
	"lockstep/node/broker/internal/commitlog"
	"lockstep/node/broker/internal/config"
	"lockstep/node/broker/internal/role"
	"lockstep/storage"
)

// settlePromotion takes up mastership as a list of conditions, each checked until
// it holds (P7). The order is the rule: own log first, the whole tail kept and
// durable, derived state ready, the barrier as the epoch's first record, the epoch
// list durable; only then serve.
func (au *Authority) settlePromotion() {
	r := au.role
	if !r.Promoting() || au.store.Failed() {
		return
	}
	if r.Phase() == role.Settling {
		if au.log.Cutting() { // a cut begun as a slave is finished, not forgotten (P10)
			return
		}
		// The end is a whole record's end: a record that had come in part was never
		// placed (see dispatch.go), and recovery cut what a crash tore.
		if !au.log.Quiet() {
			return
		}
		// A log begins. One of which all has expired has begun long ago, and one without a
		// name keeps none: else two replicas could give it two.
		if au.log.End() == 0 {
			au.store.NameLog(au.store.ID().Store)
		}
		au.appendBarrier()
		r.Enter(role.Barrier)
		au.env.Changed()
	}
	if au.log.Durable() < r.BarrierEnd() || !au.store.Saved(commitlog.SaveEpochs) || !au.store.Saved(commitlog.SaveHighest) {
		return
	}
	if au.o.FlushDiskType == config.AsyncFlush && !au.store.LooseAllowed() {
		return
	}
	// Queue table and metadata are functions of the log up to its end (M1): there
	// is nothing to rebuild and nothing to catch up with.
	au.serveAsMaster()
}

// appendBarrier writes the first record of the epoch. It makes every epoch
// non-empty, so no two start alike, gives slaves something to acknowledge on an
// idle group (P8), and makes the epoch list derivable from the log (P9). It is
// exempt from admission.
func (au *Authority) appendBarrier() {
	r := au.role
	invariant.That(au.log.Epochs().Last().Epoch < r.Epoch(), "epoch %d after %d in the log", r.Epoch(), au.log.Epochs().Last().Epoch)
	rec, err := au.fitBarrier()
	if err != nil {
		au.store.FailStore("the barrier record does not fit: " + err.Error())
		return
	}
	p := au.log.Append(au.env.Now, commitlog.Placement{Topic: storage.BarrierTopic, Queue: storage.MetaQueue, Record: rec, System: true})
	r.SetBarrier(p.Log, p.End)
	au.log.AddEpoch(ha.EpochStart{Epoch: r.Epoch(), Start: r.Start(), Unclean: au.view.unclean})
	au.env.Emit(event.Event{Kind: event.BarrierAppended, Broker: au.store.BrokerID(), Epoch: r.Epoch(), Off: r.Start(), Off2: r.BarrierEnd()})
	au.env.Emit(event.Event{Kind: event.EpochRecorded, Broker: au.store.BrokerID(), Epoch: r.Epoch(), Off: r.Start()})
}

// fitBarrier prepares a barrier that fits at the end of the log. It leaves out the oldest
// epochs as needed: earlier barriers and the epoch file list them. It pads the segment only
// if no barrier fits, where no replica can hold a record of the old epoch (P24).
func (au *Authority) fitBarrier() (storage.Prepared, error) {
	all := au.log.Epochs()
	for n := min(len(all), storage.MaxBarrierEpochs); ; n-- {
		rec, err := au.prepareBarrier(all[len(all)-n:])
		if err != nil {
			return rec, err
		}
		rest, blank := storage.NeedsBlank(au.log.End(), rec.Size(), au.o.MappedFileSizeCommitLog)
		if !blank {
			return rec, nil
		}
		if n == 0 {
			au.log.AppendBlank(rest)
			return au.prepareBarrier(all)
		}
	}
}

// prepareBarrier lays out a barrier that starts at the end of the log.
func (au *Authority) prepareBarrier(recent ha.Epochs) (storage.Prepared, error) {
	draft := storage.BarrierDraft(storage.Barrier{
		Epoch: au.role.Epoch(), Master: au.store.BrokerID(), Boot: au.store.ID().Boot, Store: au.store.ID().Store,
		Start: au.log.End(), Clean: !au.view.unclean, Recent: recent,
	}, au.env.StoreHost, au.env.Now.Wall)
	draft.PropCRC = au.o.EnabledAppendPropCRC
	draft.MaxRecord = au.o.MaxRecordBytes()
	return storage.PrepareRecord(nil, &draft)
}

// serveAsMaster opens the broker for writes, as far as lease and floor allow them.
func (au *Authority) serveAsMaster() {
	au.role.Enter(role.Serving)
	au.served = true
	au.env.Changed()
	au.quorum.StartSet()
	au.store.EndMigration()
	if au.store.Claim() == ha.ClaimBroken {
		// Elected all the same: what it has is what there is (P16).
		au.store.RestoreClaim()
	}
	au.env.Emit(event.Event{Kind: event.RoleApplied, Broker: au.store.BrokerID(), Epoch: au.role.Epoch(), SetEpoch: au.quorum.SetEpoch(), Text: "master"})
	au.env.Emit(event.Event{Kind: event.Serving, Broker: au.store.BrokerID(), Epoch: au.role.Epoch(), Off: au.role.BarrierEnd()})
	au.announceRole()
	au.tellAll()
}
