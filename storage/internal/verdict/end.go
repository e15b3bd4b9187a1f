package verdict

// Action is what a start does with the end of the log.
type Action uint8

// The actions.
const (
	// Keep leaves the log as it is.
	Keep Action = iota
	// Cut removes what lies behind the last valid record.
	Cut
	// SalvageAndCut keeps that aside first, because an operator may still find acknowledged records in it (R7).
	SalvageAndCut
	// Wait stops at a hole, until the replicas have been asked (R3).
	Wait
	// ReadOnly touches nothing behind the last valid record, and takes no writes.
	ReadOnly
)

// The rows of End.
const (
	DamageAwaitsCopy Reason = "a record is damaged"
	DoubtAwaitsCopy  Reason = "the bytes behind the last record are no torn write"
	MasterAsksSlaves Reason = "a classic master has a torn write, and a damaged record can look torn"
	EndLost          Reason = "the log ends in zeros below its floor"
	DamageStays      Reason = "a record is damaged, and nobody repairs the store"
	NothingBehind    Reason = "only zeros follow the last record"
	RocketMQLeftover Reason = "RocketMQ has stopped with its queues at this end, and leaves old records behind its own cuts"
	DoubtSalvaged    Reason = "the bytes behind the last record are no torn write, and no replica is asked"
	BehindLostFile   Reason = "the bytes behind the last record only look torn, because their file or one in front of them is short"
	TornWrite        Reason = "the last write is torn"
)

var ends = table[*scanned, Action]{
	{DamageAwaitsCopy, func(s *scanned) bool { return s.scan.Damaged && s.Setup.Repair }, Wait},
	{DoubtAwaitsCopy, func(s *scanned) bool { return s.asksReplicas() && s.scan.Doubtful }, Wait},
	{MasterAsksSlaves, func(s *scanned) bool { return s.asksReplicas() && s.masterHasTail() }, Wait},
	{EndLost, func(s *scanned) bool { return s.asksReplicas() && s.scan.End < s.scan.Durable }, Wait},
	{DamageStays, func(s *scanned) bool { return s.scan.Damaged }, ReadOnly},
	{NothingBehind, func(s *scanned) bool { return s.scan.Last == s.scan.End }, Keep},
	{RocketMQLeftover, (*scanned).leftover, Cut},
	{DoubtSalvaged, func(s *scanned) bool { return s.scan.Doubtful }, SalvageAndCut},
	{BehindLostFile, (*scanned).endsInLostFile, SalvageAndCut},
	{TornWrite, always[*scanned], Cut},
}

func (s *scanned) asksReplicas() bool { return s.Setup.Repair && !s.foreign() }

// masterHasTail reports a classic master with bytes behind its end. It has no witness but its slaves.
func (s *scanned) masterHasTail() bool {
	return s.scan.Last > s.scan.End && s.ClassicMaster && s.HasPeers
}

func (s *scanned) leftover() bool {
	return s.foreign() && s.run.Clean() && s.scan.End == s.scan.Durable && s.scan.End > s.scan.First
}

// Tail is the verdict on the end of the log. Its last three fields describe the hole of a Wait.
type Tail struct {
	Reason Reason
	Action Action
	// AboveFloor says that the hole lies behind a floor that could be read.
	AboveFloor bool
	// MayBeUnsynced says that no file shows the hole to have been synced, so a power loss may have left it.
	MayBeUnsynced bool
	// Precious says that it does not look torn, and that this is a classic master.
	Precious bool
}

// End decides what happens to the bytes behind the last valid record.
func End(f *Facts, scan Scan) Tail {
	s := withScan(f, scan)
	t := Tail{AboveFloor: f.Floor.Good() && scan.End >= scan.Durable, Precious: s.masterHasTail() && scan.Doubtful}
	t.Reason, t.Action = ends.decide(s)
	// An older version of the floor would make any damage behind it pass for a power loss.
	flushed := f.Checkpoint.Value.Flushed
	floorOutdated := scan.End < flushed && flushed <= scan.FilesEnd
	t.MayBeUnsynced = t.AboveFloor && !floorOutdated
	return t
}
