package pop

import (
	"testing"

	"lockstep/node/broker/internal/inflight"
)

func TestNewMasterDoesNotRenewADoubtedMessage(t *testing.T) {
	o, client := owners{since: 50_000, longest: 1_000_000}, ownerOf("group", "client")
	for owner, want := range map[inflight.OwnerID]inflight.Millis{client: 110_001, inDoubt(client): 60_000, 0: 60_000} {
		if got := o.deadline(inflight.Message{Owner: owner, Until: 60_000, Period: 60_000}); got != want {
			t.Errorf("the message of owner %d returns at %d, want %d", owner, got, want)
		}
	}
}

// Logs hold these ids, and the judge of hand-overs computes them too.
func TestOwnerIDsDoNotChange(t *testing.T) {
	if got := ownerOf("group", "client"); got != 13241859228398852943 {
		t.Errorf("the id is %d", got)
	}
}
