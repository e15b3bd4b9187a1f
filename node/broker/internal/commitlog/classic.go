package commitlog

import (
	"lockstep/node/broker/internal/config"
	"lockstep/storage"
)

// ClassicRole is the role that the store has or last had in classic mode, or "".
func (st *Store) ClassicRole() storage.ClassicRole { return st.classic }

// SetClassicRole records the role for a later move to controller mode.
func (st *Store) SetClassicRole(role storage.ClassicRole) {
	if st.classic != role {
		st.classic = role
		st.Save(SaveClassic, role.Encode())
	}
}

// EndMigration forgets the classic role of a store that now leads or copies in
// controller mode.
func (st *Store) EndMigration() {
	if st.classic != "" && st.o.Mode == config.ModeController {
		st.classic = ""
		st.Save(SaveClassic, nil)
	}
}
