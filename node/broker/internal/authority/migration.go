package authority

import (
	"lockstep/node/broker/internal/config"
	"lockstep/storage"
)

// A group that moves from classic to controller mode elects its old master first. Only
// that log is sure to hold every acknowledged message.

const awaitsOldMaster = "this store was a classic slave and may lack the end of its master's log: start the old master first; " +
	"if that is lost, run this broker once in classic mode with brokerId=0"

// migratesAs reports whether the store had the role in classic mode and knows of no
// election since.
func (au *Authority) migratesAs(was storage.ClassicRole) bool {
	return au.o.Mode == config.ModeController && au.store.ClassicRole() == was && au.view.epoch == 0
}
