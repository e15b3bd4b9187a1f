package disks

import (
	"testing"

	"lockstep/internal/ha"
)

func TestTornWriteIsToldFromAnUnfinishedCut(t *testing.T) {
	type disk = map[ha.LogOffset][]byte
	before := disk{400: []byte("kept"), 500: []byte("cut"), 600: []byte("cut too")}
	for name, c := range map[string]struct {
		cutAt, damage ha.LogOffset
		now           disk
		torn          bool
	}{
		"new records behind zeros":   {500, 500, disk{400: before[400], 600: []byte("new")}, true},
		"an old record behind zeros": {500, 500, disk{400: before[400], 600: before[600]}, false},
		"the cut has not ended":      {0, 500, disk{}, false},
		"in front of the cut":        {500, 400, disk{}, false},
	} {
		log := cutLog{headers: before, cutAt: c.cutAt}
		if torn := log.isTornWrite(c.damage, func(at ha.LogOffset) []byte { return c.now[at] }); torn != c.torn {
			t.Errorf("%s: torn is %t", name, torn)
		}
	}
}
