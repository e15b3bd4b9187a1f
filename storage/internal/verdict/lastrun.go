package verdict

// Ending is how a run has ended.
type Ending uint8

// The endings.
const (
	// Stopped has synced everything.
	Stopped Ending = iota
	// Crashed has synced all that it has acknowledged.
	Crashed
	// CrashedUnsynced may have acknowledged more than it has synced.
	CrashedUnsynced
)

// The rows of LastRun.
const (
	RocketMQStopped Reason = "the store passes for RocketMQ's, and has no abort file"
	RocketMQCrashed Reason = "the store passes for RocketMQ's, and has an abort file"
	VisitorCrashed  Reason = "there is an abort file beside a clean-stop mark"
	CleanStop       Reason = "the clean-stop mark names this store and boot"
	ReceivedMark    Reason = "the mark of received acknowledgements exists"
	ReceivedCopy    Reason = "the file of the highest epoch has a copy of that mark"
	Crash           Reason = "no clean-stop mark names this store and boot"
)

// identified is a store whose ids are decided.
type identified struct {
	*Facts
	ids IDs
}

func identify(f *Facts) identified { return identified{f, Identity(f)} }

func (s identified) foreign() bool { return s.ids.Foreign() }

// ownMark reports a clean-stop mark of the last run. A copy of an earlier one vouches for nothing.
func (s identified) ownMark() bool {
	return s.cleanMark() && s.Clean.Value.Boot == s.ids.LastBoot && s.Clean.Value.Store == s.ids.Store
}

var runs = table[identified, Ending]{
	{RocketMQStopped, func(s identified) bool { return s.foreign() && !s.Abort }, Stopped},
	{RocketMQCrashed, identified.foreign, CrashedUnsynced},
	// Our stop removes the abort file before it writes the mark, and our start removes the mark first.
	{VisitorCrashed, func(s identified) bool { return s.cleanMark() && s.Abort }, CrashedUnsynced},
	{CleanStop, identified.ownMark, Stopped},
	{ReceivedMark, func(s identified) bool { return s.ReceivedAcks }, CrashedUnsynced},
	// A later boot counts too, because the boot file may be lost or older.
	{ReceivedCopy, func(s identified) bool { return s.Epoch.Value.ReceivedBoot >= s.ids.LastBoot }, CrashedUnsynced},
	{Crash, always[identified], Crashed},
}

// Run is how the last run has ended.
type Run struct {
	Reason Reason
	Ending Ending
	// Sealed says that the log ends where the clean-stop mark says, if zeros follow there. The scan then looks no further.
	Sealed bool
	// AbortAfterStop says that another broker has started since our clean stop, and has not stopped.
	AbortAfterStop bool
}

// Clean reports whether the last run has stopped cleanly.
func (r Run) Clean() bool { return r.Ending == Stopped }

// LastRun decides how the last run has ended, be it Lockstep's or RocketMQ's.
func LastRun(f *Facts) Run {
	why, ending := runs.decide(identify(f))
	return Run{
		Reason: why, Ending: ending,
		Sealed:         ending == Stopped && f.cleanMark() && !f.RocketMQBackup,
		AbortAfterStop: f.cleanMark() && f.Abort,
	}
}

// scanned is a store whose log has been scanned.
type scanned struct {
	identified
	run  Run
	scan Scan
}

func withScan(f *Facts, scan Scan) *scanned { return &scanned{identify(f), LastRun(f), scan} }
