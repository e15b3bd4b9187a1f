package harness_test

import _ "lockstep/scenarios/internal/drills" // the tests look drills up by id
