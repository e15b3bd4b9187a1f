package scenarios

import (
	"lockstep/scenarios/internal/drills/matrix"
	"lockstep/scenarios/internal/harness"
)

// Variant names one case of a drill.
type Variant = harness.Variant

// MatrixRow is one single fault of the failure matrix. Run row.Drill with row.Settings(settings).
// Check returns an UnfitError if the settings have no such fault, such as a controller's in classic mode.
type MatrixRow = matrix.Row

// MatrixOutcome is the availability, loss and recovery time that one run of a row measured.
type MatrixOutcome = matrix.Outcome

// FailureMatrix lists the rows of the failure matrix.
func FailureMatrix() []MatrixRow { return matrix.Rows() }

// OutcomeOf reads the report of a row's run.
func OutcomeOf(rep *Report) MatrixOutcome { return matrix.OutcomeOf(rep) }
