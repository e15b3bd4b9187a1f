package verdict

import "lockstep/internal/ha"

// Range is what the log must hold. Whatever is missing of it is a hole, like a damaged record (R11).
type Range struct {
	// Begin and Durable are the floor, raised to what the other files have noted.
	Begin, Durable ha.LogOffset
	// Expect says which missing segments get an empty file, for copies to fill.
	Expect Expectation
	// Listed says that the list of queues counts.
	Listed bool
	// Shared says that the records from Others on may be another broker's.
	Shared bool
	Others ha.LogOffset
}

// Expectation says which segments a log should have.
type Expectation uint8

// The expectations.
const (
	// ExpectNothing leaves the files as they are.
	ExpectNothing Expectation = iota
	// ExpectFirst wants the segment of Begin.
	ExpectFirst
	// ExpectFromBegin wants those from Begin to the first file.
	ExpectFromBegin
	// ExpectToDurable wants those from the last file, or else from Begin, up to Durable.
	ExpectToDurable
)

// The rows of Extent: for the list of queues, the floor and the missing segments.
const (
	ListLost     Reason = "the list of queues is missing or damaged"
	ListOutdated Reason = "the list of queues is older than the floor"
	ListCurrent  Reason = "the list of queues reaches the floor"

	FloorUnchecked Reason = "the store is RocketMQ's, or nobody repairs it"
	FloorKept      Reason = "the floor can be read"
	FloorOfReset   Reason = "the floor is lost during a rebuild, whose reset the other files have outlived"
	FloorGuessed   Reason = "the floor is lost"

	NothingFetched   Reason = "no replica is asked for segments"
	MoveInterrupted  Reason = "a DLedger member has crashed while it moved its empty log"
	OnlyPreparedLeft Reason = "all synced segments are gone, and the next one is blank"
	UpToFloor        Reason = "the log must reach its floor"
)

// listed is a store whose segments are known. Its Range is filled in step by step.
type listed struct {
	identified
	run      Run
	segments Segments
	Range
}

func (l *listed) unrepaired() bool { return l.foreign() || !l.Setup.Repair }

var lists = table[*listed, bool]{
	{ListLost, func(l *listed) bool { return !l.Queues.Good() }, false},
	// The list is written before the floor. An older one may describe records that were cut since.
	{ListOutdated, func(l *listed) bool {
		return max(l.Queues.Value.Dispatched, l.segments.First) < l.Floor.Value.Dispatched
	}, false},
	{ListCurrent, always[*listed], true},
}

// floors names the steps that correct the floor.
var floors = table[*listed, []func(*listed)]{
	{FloorUnchecked, (*listed).unrepaired, nil},
	{FloorKept, func(l *listed) bool { return l.Floor.Good() }, []func(*listed){raiseToStop, lowerToCut}},
	{FloorOfReset, func(l *listed) bool { return l.Rebuilding }, []func(*listed){raiseToStop, guessFromList, lowerToCut}},
	{FloorGuessed, always[*listed], []func(*listed){raiseToStop, guessFromList, guessFromFiles, lowerToCut}},
}

func raiseToStop(l *listed) {
	if l.run.Clean() {
		l.Durable = max(l.Durable, l.Clean.Value.End)
	}
}

func guessFromList(l *listed) {
	l.Begin = l.segments.First
	if l.Listed {
		l.Begin, l.Durable = min(l.Begin, l.Queues.Value.Begin), max(l.Durable, l.Queues.Value.Dispatched)
	}
}

func guessFromFiles(l *listed) {
	if !l.Listed { // nothing shows that retention has removed what lies in front
		l.Begin = min(l.Begin, l.Earlier.Begin)
	}
	weWroteCheckpoint := l.Abort && !l.cleanMark()
	if flushed := l.Checkpoint.Value.Flushed; weWroteCheckpoint && flushed <= l.segments.End {
		l.Durable = max(l.Durable, flushed)
	}
	switch bases := l.segments.Bases; {
	case len(bases) > 1: // the last one may have been prepared ahead
		l.Durable = max(l.Durable, bases[len(bases)-2]+1)
	case len(bases) == 1 && !l.Store.Good(): // too much is lost to believe in an empty log
		l.Durable = max(l.Durable, bases[0]+1)
	}
}

func lowerToCut(l *listed) {
	if l.Earlier.Cut {
		l.Durable = min(l.Durable, l.Earlier.CutAt)
	}
}

var expectations = table[*listed, Expectation]{
	{NothingFetched, (*listed).unrepaired, ExpectNothing},
	{MoveInterrupted, (*listed).moveInterrupted, ExpectFirst},
	{OnlyPreparedLeft, (*listed).onlyPreparedLeft, ExpectFromBegin},
	{UpToFloor, always[*listed], ExpectToDurable},
}

// moveInterrupted reports a crash between the removal of an empty log's segment and the creation of the next.
// Without a segment the log would seem to end at 0, below the floor.
func (l *listed) moveInterrupted() bool {
	owesNothing := l.Floor.Good() && l.Durable <= l.Begin
	return len(l.segments.Bases) == 0 && owesNothing && l.voteBoundsLoss()
}

// onlyPreparedLeft reports a log that would seem to end above its floor, as if another broker had gone on in it.
func (l *listed) onlyPreparedLeft() bool {
	syncedAreGone := l.Begin < l.Durable && l.Durable < l.segments.First
	return syncedAreGone && l.segments.FirstIsBlank && !l.Earlier.GapLeft
}

// others returns where another broker's records would begin: where our clean stop has ended the log. If the abort file
// of a crashed run has gone, they begin somewhere behind its floor.
func (l *listed) others() (from ha.LogOffset, possible bool) {
	switch {
	case l.foreign() && !l.Store.Good(): // all records are another broker's
		return 0, false
	case l.ownMark():
		return l.Clean.Value.End, true
	case !l.Abort:
		return l.Durable, l.Durable > 0 || l.Floor.Good()
	}
	return 0, false
}

// Extent decides which range the log must hold.
func Extent(f *Facts, segments Segments) Range {
	l := &listed{identified: identify(f), run: LastRun(f), segments: segments}
	l.Begin, l.Durable = f.Floor.Value.Begin, f.Floor.Value.Durable
	_, l.Listed = lists.decide(l)
	_, corrections := floors.decide(l)
	for _, correct := range corrections {
		correct(l)
	}
	_, l.Expect = expectations.decide(l)
	l.Others, l.Shared = l.others()
	return l.Range
}

// Front is what a start does about the segments in front of the first file.
type Front uint8

// The choices.
const (
	// BeginHere lets the log begin with its first file.
	BeginHere Front = iota
	// KeepGap keeps the old beginning in the floor, so that the next start asks again.
	KeepGap
	// FetchOlder asks the replicas for the newest of the missing segments.
	FetchOlder
	// RefuseGap refuses the store.
	RefuseGap
)

// The rows of Beginning.
const (
	BeginningUnknown  Reason = "no file says where the log began"
	NothingInFront    Reason = "the log begins where the floor says"
	ExpiredByRocketMQ Reason = "RocketMQ has run, and has a retention of its own"
	GapChosen         Reason = "the broker has chosen to run without its oldest segments"
	OldestLost        Reason = "the oldest segments are missing"
	OldestUnfetched   Reason = "the oldest segments are missing, and nobody repairs the store"
)

var beginnings = table[*scanned, Front]{
	{BeginningUnknown, func(s *scanned) bool { return !s.Floor.Good() && (s.foreign() || !s.Setup.Repair) }, BeginHere},
	{NothingInFront, func(s *scanned) bool { return s.scan.First <= s.scan.Begin }, BeginHere},
	// After a crash, a lost abort file alone makes our own last records pass for another broker's.
	{ExpiredByRocketMQ, func(s *scanned) bool { return s.scan.Visited && (s.cleanMark() || s.RocketMQBackup) }, BeginHere},
	{GapChosen, func(s *scanned) bool { return s.Earlier.GapLeft }, KeepGap},
	{OldestLost, func(s *scanned) bool { return s.Setup.Repair }, FetchOlder},
	{OldestUnfetched, always[*scanned], RefuseGap},
}

// Beginning decides whether the oldest segments are missing. Our own retention, and a move of the log, raise the floor
// beforehand. It needs the scan, which shows whether RocketMQ has run.
func Beginning(f *Facts, scan Scan) Front {
	_, front := beginnings.decide(withScan(f, scan))
	return front
}
