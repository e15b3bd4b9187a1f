package storage

import (
	"fmt"
	"strconv"
	"strings"

	"lockstep/internal/ha"
	"lockstep/storage/internal/sidefile"
	"lockstep/storage/internal/storefs"
	"lockstep/storage/internal/survey"
	"lockstep/storage/vfs"
)

const (
	// NameRepairState is the file of a RepairState.
	NameRepairState = storefs.NameRepairState
	// NameFork marks a log that contradicts its master's; its blob comes from EncodeFork.
	// Open refuses such a store.
	NameFork = storefs.DirLockstep + "/forked"
)

// RepairState is what a broker remembers for repairs. It cannot be in the log, because it is
// needed when the log cannot be read. Without it, the name servers tell the peers again.
type RepairState struct {
	Peers   []string // addresses of the group's other brokers
	Repairs []int64  // wall times of the newest repairs, ms
	Address string   // at which the store last ran; "" when not known
	// GapEnd is the first offset of a log that the broker has run with although older segments are missing, or 0.
	GapEnd ha.LogOffset
	// ShownEpoch and ShownEnd are the end of the furthest log that a slave has shown to this classic
	// master since it last led, or 0.
	ShownEpoch ha.MasterEpoch
	ShownEnd   ha.LogOffset
	// OverrideMillis is the fileReservedTime that the log last set, or 0.
	OverrideMillis int64
	// PeerFileMillis is the fileReservedTime in a peer's file, if that was longer than this broker's.
	PeerFileMillis int64
	// Dates are by this broker's clock.
	Dates SegmentDates
}

// Encode returns the content of NameRepairState.
func (s RepairState) Encode() []byte {
	times := make([]string, len(s.Repairs))
	for i, t := range s.Repairs {
		times[i] = strconv.FormatInt(t, 10)
	}
	lines := []sidefile.Line{sidefile.Field(survey.KeyPeers, strings.Join(s.Peers, " ")), sidefile.Field("repairs", strings.Join(times, " ")),
		sidefile.Field("address", s.Address)}
	if s.GapEnd > 0 {
		lines = append(lines, sidefile.FieldInt("gap-end", int64(s.GapEnd)))
	}
	if s.ShownEnd > 0 {
		lines = append(lines, sidefile.FieldInt("shown-epoch", int64(s.ShownEpoch)), sidefile.FieldInt("shown-end", int64(s.ShownEnd)))
	}
	if s.OverrideMillis > 0 {
		lines = append(lines, sidefile.FieldInt("reserved-millis", s.OverrideMillis))
	}
	if s.PeerFileMillis > 0 {
		lines = append(lines, sidefile.FieldInt("peer-reserved-millis", s.PeerFileMillis))
	}
	if len(s.Dates) > 0 {
		lines = append(lines, sidefile.Field("dates", s.Dates.String()))
	}
	return sidefile.Encode("repair", lines...)
}

// repairStateIn takes a file that cannot be read for an empty one.
func repairStateIn(f sidefile.Fields) RepairState {
	s := RepairState{Peers: strings.Fields(f.Get(survey.KeyPeers)), Address: f.Get("address")}
	number := func(key string) int64 {
		n, _ := f.Number(key) // an absent one is 0
		return n
	}
	s.GapEnd, s.ShownEnd = ha.LogOffset(number("gap-end")), ha.LogOffset(number("shown-end"))
	s.ShownEpoch = ha.MasterEpoch(min(number("shown-epoch"), int64(ha.MaxEpoch)))
	s.OverrideMillis, s.Dates = number("reserved-millis"), ParseSegmentDates(f.Get("dates"))
	s.PeerFileMillis = number("peer-reserved-millis")
	for word := range strings.FieldsSeq(f.Get("repairs")) {
		if t, err := strconv.ParseInt(word, 10, 64); err == nil {
			s.Repairs = append(s.Repairs, t)
		}
	}
	return s
}

// EncodeFork returns the content of NameFork.
func EncodeFork(reason string) []byte {
	return sidefile.Encode("forked", sidefile.Field("reason", reason))
}

// ForkRemedy says what an operator can do about a fork.
const ForkRemedy = "Nothing was deleted. To copy the master's log, move storePathRootDir away and start again; " +
	"`lockstep store dump` prints the old messages. To start on this log all the same, remove " + NameFork

// refuseForked is the error for a store that carries NameFork.
func refuseForked(fsys vfs.FS) error {
	if why := readMark(fsys, NameFork, "forked"); why != "" {
		return fmt.Errorf("%w: %s. %s", ErrForeignStore, why, ForkRemedy)
	}
	return nil
}
