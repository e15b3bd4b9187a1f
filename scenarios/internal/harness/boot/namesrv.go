package boot

import (
	"errors"
	"io/fs"

	"lockstep/node"
	"lockstep/node/namesrv"
	"lockstep/node/openfail"
	"lockstep/scenarios/internal/harness/setup"
	"lockstep/sim"
	"lockstep/storage/vfs"
)

const kvFileName = "kvConfig.json"

// Namesrv returns the boot function of a name server.
func (ld *Loader) Namesrv(i int) func(l sim.Life) (node.Machine, sim.Doer, error) {
	o := ld.Setup.NamesrvOptions(setup.NamesrvNode(i))
	return func(l sim.Life) (node.Machine, sim.Doer, error) {
		m, err := namesrv.New(o)
		if err != nil {
			return nil, nil, err
		}
		if ld.Setup.Certificates {
			m.Protect(nodesOnly())
		}
		if !ld.Setup.NamesrvFiles {
			return m, nil, nil
		}
		content, err := vfs.ReadFile(l.Disk, kvFileName)
		var journal []byte
		if err == nil {
			journal, err = vfs.ReadFile(l.Disk, kvFileName+namesrv.JournalSuffix)
		}
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, nil, openfail.Error{Cause: err}
		}
		return m, &namesrv.Disk{FS: l.Disk, Name: kvFileName}, m.PersistKV(content, journal)
	}
}
