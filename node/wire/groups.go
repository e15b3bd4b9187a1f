package wire

// RosterField asks a name server for ClusterInfo.Roster. One that keeps a roster repeats the field in its answer.
const RosterField = "lsRoster"

// RosterPartial is the RosterField of an answer whose roster may lack a stopped group.
const RosterPartial = "partial"

// AwayField asks a name server for RouteData.Away and RouteData.Retired, in place of an orderTopicConf that lists absent groups.
const AwayField = "lsAway"

// AwaySuffix ends the name of a broker group's stand-in in a route. No real name has a blank.
const AwaySuffix = " is away"

// ReqForgetGroup takes a stopped broker group out of a name server's roster.
const ReqForgetGroup int32 = 19180

// ForgetGroupRequest is the header of ReqForgetGroup.
type ForgetGroupRequest struct {
	BrokerName string `ext:"brokerName,required"`
}

// A request for the list of users may have a SaltField of SaltLength bytes. It is answered with
// rows of UserDigest, and with a ProtectionField that says what the broker checks.
const (
	SaltField       = "lsSalt"
	SaltLength      = 26
	ProtectionField = "lsProtection"
)

// UserDigest is UserInfo with what a comparison of broker groups needs. Only RocketMQ sets Password.
type UserDigest struct {
	Username   string `json:"username"`
	Password   string `json:"password,omitempty"`
	UserType   string `json:"userType"`
	UserStatus string `json:"userStatus"`
	Digest     string `json:"lsDigest,omitempty"`
	FromFile   bool   `json:"lsFromFile,omitempty"`
}
