package config

import "strconv"

// Mode says how a group replicates its log and who chooses the master.
type Mode uint8

// The replication modes.
const (
	ModeController Mode = iota // controllers elect the master
	ModeClassic                // the configuration names the master
	ModeDLedger                // the brokers replicate the log with Raft
)

// String is the mode's name in flags and plans.
func (m Mode) String() string {
	if m > ModeDLedger {
		return "Mode(" + strconv.Itoa(int(m)) + ")"
	}
	return [...]string{"controller", "classic", "dledger"}[m]
}
