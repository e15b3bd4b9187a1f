package verdict

import "lockstep/internal/ha"

// Origin says whose files a store has.
type Origin uint8

// The origins.
const (
	// Unknown is a new store, or RocketMQ's. Nothing could replace a damaged file of it, so none is set aside.
	Unknown Origin = iota
	// Ours is a store that Lockstep has opened before, whatever its files hold now.
	Ours
	// Wiped is a store that has an identity file, and nothing to lose.
	Wiped
)

// The rows of OriginOf.
const (
	OwnFiles     Reason = "a file of Lockstep's exists"
	OwnQueues    Reason = "a queue of Lockstep's system topics exists"
	OnlyIdentity Reason = "there is an identity file, and no data"
	NoTrace      Reason = "nothing shows that Lockstep has run"
)

var origins = table[*Facts, Origin]{
	{OwnFiles, func(f *Facts) bool {
		return f.Store.Exists() || f.Boot.Exists() || f.Floor.Exists() || f.StoreFileAside
	}, Ours},
	{OwnQueues, func(f *Facts) bool { return f.SystemQueues }, Ours},
	{OnlyIdentity, func(f *Facts) bool { return f.BrokerIdentity.Exists() && f.NoData }, Wiped},
	{NoTrace, always[*Facts], Unknown},
}

// OriginOf decides whether Lockstep has run on a store.
func OriginOf(f *Facts) Origin {
	_, origin := origins.decide(f)
	return origin
}

// The rows of OwnerOf.
const (
	OtherGroup       Reason = "the store file names another group"
	OtherSegmentSize Reason = "the store file names another segment size"
	NoOtherOwner     Reason = "no store file contradicts the configuration"
)

var owners = table[*Facts, bool]{
	{OtherGroup, func(f *Facts) bool { return f.Store.Good() && !f.Setup.is(f.Store.Value.Cluster, f.Store.Value.Group) }, false},
	{OtherSegmentSize, func(f *Facts) bool { return f.Store.Good() && f.Store.Value.SegmentBytes != f.Setup.SegmentBytes }, false},
	{NoOtherOwner, always[*Facts], true},
}

func (s *Setup) is(cluster, group string) bool { return s.Cluster == cluster && s.Group == group }

// OwnerOf decides whether the store fits the configuration. If not, nothing in it may be changed.
func OwnerOf(f *Facts) (why Reason, fits bool) { return owners.decide(f) }

// The rows of IdentityFile.
const (
	NamesBrokerZero  Reason = "the identity file names broker 0"
	NamesOtherGroup  Reason = "the identity file names another group, in a store that is this group's or empty"
	ContradictsBoot  Reason = "the identity file names another broker than the boot file, and RocketMQ has not run"
	IdentityBelieved Reason = "nothing contradicts the identity file"
)

var identityFiles = table[*Facts, bool]{
	{NamesBrokerZero, func(f *Facts) bool { return f.BrokerIdentity.Value.ID == 0 }, false},
	{NamesOtherGroup, func(f *Facts) bool { return f.namesOtherGroup() && f.atRightPath() }, false},
	{ContradictsBoot, func(f *Facts) bool { return f.Boot.Value.Broker > 0 && f.brokerIDDiffers() && !f.RocketMQBackup }, false},
	{IdentityBelieved, always[*Facts], true},
}

func (f *Facts) namesOtherGroup() bool {
	return f.BrokerIdentity.Good() && !f.Setup.is(f.BrokerIdentity.Value.Cluster, f.BrokerIdentity.Value.Group)
}

// atRightPath reports that damage explains another group's name better than a wrong storePathRootDir does.
func (f *Facts) atRightPath() bool {
	return f.Store.Good() || f.Earlier.Origin == Wiped || f.Earlier.FilesSetAside
}

func (f *Facts) brokerIDDiffers() bool { return f.Boot.Value.Broker != f.BrokerIdentity.Value.ID }

// IdentityFile compares a well-formed identity file with our own files. It has no checksum, and one flipped bit can
// make it that of a healthy neighbour. RocketMQ, however, may have got another id for the store.
func IdentityFile(f *Facts) (why Reason, believed bool) { return identityFiles.decide(f) }

// IDs says whose store it is.
type IDs struct {
	// Refusal is why the store cannot be opened, or "".
	Refusal Reason
	// Store is "" if a new id must be drawn.
	Store ha.StoreID
	// LastBoot is 0 if no run of Lockstep has got as far as registering.
	LastBoot ha.Boot
	Broker   ha.BrokerID
	// BrokerUnproven says that the controllers must confirm Broker before it is used.
	BrokerUnproven bool
}

// Foreign reports that the store is new or passes for RocketMQ's.
func (ids IDs) Foreign() bool { return ids.LastBoot == 0 }

// The rows of Identity: for the broker id, the store id and the boot number.
const (
	NoBrokerID       Reason = "there is no identity file"
	IdentityUnusable Reason = "the identity file is damaged, and nothing can replace it"
	WrongPath        Reason = "the identity file names another group, and no store file says otherwise"
	BrokerIDOfOthers Reason = "only RocketMQ has used the broker id"
	BrokerIDAlone    Reason = "the boot file has no copy of the broker id"
	BrokerIDProven   Reason = "the boot file has the same broker id"

	IDInStoreFile Reason = "the store file has the store id"
	IDLostInReset Reason = "the other files may name the store that a reset has emptied"
	IDInBootFile  Reason = "the boot file has a copy of the store id"
	IDInCleanMark Reason = "the clean-stop mark has a copy of the store id"
	IDUnknown     Reason = "the boot file shows a run, and no file names the store"
	NeverNamed    Reason = "no file names the store or shows a run"

	BootInFile      Reason = "the boot file has the boot number"
	NeverBooted     Reason = "the store has no id, and is not ours"
	BootInCleanMark Reason = "the clean-stop mark has the boot number"
	HadRole         Reason = "the file of the highest epoch or of the vote shows a run"
	NoRun           Reason = "no file shows a run that has registered"
)

// belief is what a start makes of a broker id.
type belief uint8

const (
	believe belief = iota
	confirm
	refuse
)

var brokerIDs = table[*Facts, belief]{
	{NoBrokerID, func(f *Facts) bool { return !f.BrokerIdentity.Exists() }, believe},
	{IdentityUnusable, func(f *Facts) bool { return !f.BrokerIdentity.Good() }, refuse},
	{WrongPath, (*Facts).namesOtherGroup, refuse},
	{BrokerIDOfOthers, func(f *Facts) bool { return f.Earlier.Origin == Unknown }, believe},
	{BrokerIDAlone, (*Facts).brokerIDDiffers, confirm},
	{BrokerIDProven, always[*Facts], believe},
}

var storeIDs = table[*Facts, func(*Facts) ha.StoreID]{
	{IDInStoreFile, func(f *Facts) bool { return f.Store.Good() }, func(f *Facts) ha.StoreID { return f.Store.Value.ID }},
	{IDLostInReset, func(f *Facts) bool { return f.Rebuilding }, noID},
	{IDInBootFile, func(f *Facts) bool { return f.Boot.Value.Store != "" }, func(f *Facts) ha.StoreID { return f.Boot.Value.Store }},
	{IDInCleanMark, func(f *Facts) bool { return f.Clean.Value.Store != "" }, func(f *Facts) ha.StoreID { return f.Clean.Value.Store }},
	{IDUnknown, func(f *Facts) bool { return f.Boot.Value.Number > 0 }, noID},
	{NeverNamed, always[*Facts], noID},
}

func noID(*Facts) ha.StoreID { return "" }

// named is a store whose id is decided.
type named struct {
	*Facts
	id ha.StoreID
}

var boots = table[named, func(named) ha.Boot]{
	{BootInFile, func(n named) bool { return n.Boot.Value.Number > 0 }, func(n named) ha.Boot { return n.Boot.Value.Number }},
	{NeverBooted, func(n named) bool { return n.Earlier.Origin != Ours && n.id == "" }, noBoot},
	{BootInCleanMark, func(n named) bool { return n.Clean.Good() && n.Clean.Value.Store == n.id }, func(n named) ha.Boot { return n.Clean.Value.Boot }},
	// The controllers raise a counter that repeats a boot (P18).
	{HadRole, func(n named) bool { return n.Epoch.Exists() || n.Vote.Exists() }, func(named) ha.Boot { return 1 }},
	{NoRun, always[named], noBoot},
}

func noBoot(named) ha.Boot { return 0 }

// Identity decides whose store it is, after damaged files were set aside. It makes up for a lost store file or
// boot file. Otherwise a group whose members have all lost one could elect nobody.
func Identity(f *Facts) IDs {
	why, broker := brokerIDs.decide(f)
	if broker == refuse {
		return IDs{Refusal: why}
	}
	why, storeID := storeIDs.decide(f)
	if why == IDUnknown {
		return IDs{Refusal: why}
	}
	ids := IDs{Store: storeID(f), Broker: ha.NoBroker, BrokerUnproven: broker == confirm}
	if f.BrokerIdentity.Good() {
		ids.Broker = f.BrokerIdentity.Value.ID
	}
	store := named{f, ids.Store}
	_, boot := boots.decide(store)
	ids.LastBoot = boot(store)
	return ids
}
