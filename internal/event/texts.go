package event

// The Text of Elected says how the election was won.
const (
	ElectedClean      = "clean"
	ElectedRetained   = "retained"
	ElectedLongest    = "longest"
	ElectedAllBack    = "all-back"
	ElectedUnclean    = "unclean"
	ElectedDesignated = "designated"
	ElectedFirst      = "first"
	ElectedRebuilt    = "rebuilt"
)

// ExpiredByForce is the Text of an Expired event for a segment that was deleted to make room.
const ExpiredByForce = "deleted regardless of age: the disk is short of space and cleanFileForciblyEnable is set"

// The roles of a broker, as its status names them. The Text of RoleApplied is RoleMaster or RoleSlave.
const (
	RoleNone      = "none"
	RoleMaster    = "master"
	RolePromoting = "master in promotion"
	RoleSlave     = "slave"
	RoleDemoting  = "slave in demotion"
)

// DeadLettersWritten is the Text of the Mark of a broker that has appended the dead letters of popped messages.
const DeadLettersWritten = "dead letters written"

// TagHashesRepaired begins the Text of DamageRepaired if the damage was in the tag hashes of consume queues.
const TagHashesRepaired = "tag hashes in the queues"
