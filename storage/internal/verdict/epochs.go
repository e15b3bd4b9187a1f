package verdict

import (
	"slices"

	"lockstep/internal/ha"
)

// The rows of ListedEpochs, Epochs and EpochFileOutdated.
const (
	EpochsInFile   Reason = "the epoch file lists epochs"
	EpochsInBackup Reason = "only the backup of the epoch file lists epochs"
	NoEpochsListed Reason = "neither epoch file lists an epoch"

	EpochWasCut    Reason = "the last barrier omits the listed epoch"
	EpochBeforeGap Reason = "the file ends before the epoch in which the log begins"
	EpochKept      Reason = "no record contradicts the listed epoch"

	FileListsMore Reason = "the file lists an epoch that the log does not have"
	FileLacksLast Reason = "the file lacks the log's last epoch"
	FileCurrent   Reason = "the file agrees with the log"
)

var epochSources = table[*Facts, func(*Facts) ha.Epochs]{
	{EpochsInFile, func(f *Facts) bool { return len(f.EpochList.Value) > 0 }, func(f *Facts) ha.Epochs { return f.EpochList.Value }},
	{EpochsInBackup, func(f *Facts) bool { return len(f.EpochBackup.Value) > 0 }, func(f *Facts) ha.Epochs { return f.EpochBackup.Value }},
	{NoEpochsListed, always[*Facts], func(*Facts) ha.Epochs { return nil }},
}

// ListedEpochs returns the epochs of the epoch file, or of its backup. They are a cache: without them the
// barrier records must do (P9).
func ListedEpochs(f *Facts) ha.Epochs {
	_, list := epochSources.decide(f)
	return list(f)
}

// Barriers is what the log's records say of its epochs.
type Barriers struct {
	// Derived has the epochs of all barrier and metadata records that were read.
	Derived ha.Epochs
	// Newest is the list of the last barrier alone. It has no gaps.
	Newest ha.Epochs
	// First is the log's first offset.
	First ha.LogOffset
}

// listedEpoch is one entry of a list.
type listedEpoch struct {
	ha.EpochStart
	Barriers
	list ha.Epochs
}

var listedEpochs = table[listedEpoch, bool]{
	{EpochWasCut, listedEpoch.wasCut, false},
	{EpochBeforeGap, listedEpoch.beforeGap, false},
	{EpochKept, always[listedEpoch], true},
}

func (e listedEpoch) wasCut() bool {
	inRange := len(e.Newest) > 0 && e.Newest[0].Epoch < e.Epoch && e.Epoch < e.Newest.Last().Epoch
	return inRange && !slices.ContainsFunc(e.Newest, e.Same)
}

// beforeGap reports an entry of an older file, with which the merged list would have a gap.
func (e listedEpoch) beforeGap() bool {
	if len(e.Derived) == 0 {
		return false
	}
	origin := e.Derived[0]
	return origin.Start < e.First && e.Epoch < origin.Epoch && !slices.ContainsFunc(e.list, origin.Same)
}

// Epochs returns those of the listed epochs that may be merged with the derived ones. Only they tell of
// an epoch that RocketMQ has led, because that has no barrier.
func Epochs(list ha.Epochs, b Barriers) ha.Epochs {
	return slices.DeleteFunc(slices.Clone(list), func(e ha.EpochStart) bool {
		_, kept := listedEpochs.decide(listedEpoch{e, b, list})
		return !kept
	})
}

// recovered is a store whose epochs are decided.
type recovered struct {
	*Facts
	epochs ha.Epochs
}

var epochFiles = table[recovered, bool]{
	{FileListsMore, recovered.listsMore, true},
	{FileLacksLast, func(r recovered) bool { return !r.EpochList.Value.Last().Same(r.epochs.Last()) }, true},
	{FileCurrent, always[recovered], false},
}

func (r recovered) listsMore() bool {
	return slices.ContainsFunc(ListedEpochs(r.Facts), func(e ha.EpochStart) bool { return !slices.ContainsFunc(r.epochs, e.Same) })
}

// EpochFileOutdated decides whether the broker must write the epoch file anew.
func EpochFileOutdated(f *Facts, epochs ha.Epochs) bool {
	_, outdated := epochFiles.decide(recovered{f, epochs})
	return outdated
}
