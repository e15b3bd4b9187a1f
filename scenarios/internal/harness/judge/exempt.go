package judge

// Exemption names a check that a judge has left out for a reason inside the fault model. Unlike an
// excuse, a strict world may have one. A report counts each among its marks.
type Exemption string

// The exemptions. Package checker's comment has the rule of each.
const (
	StaleRecordRead Exemption = "exempt: read of a rolled-back record"
	LostCheckpoint  Exemption = "exempt: tables without a checkpoint"
	InterruptedCopy Exemption = "exempt: doubt after an interrupted copy"
	UnknownEpoch    Exemption = "exempt: reuse of an epoch that no broker knew"
	PullNotHeld     Exemption = "exempt: long poll that the settings do not hold"
	ReplacedMaster  Exemption = "exempt: move back at a replaced master"
	ExpiredEpoch    Exemption = "exempt: route to an earlier master after an expiry"
)

// Exempt counts one use of an exemption.
func Exempt(j *Judge, x Exemption) { j.Marks[string(x)]++ }
