package model

import "testing"

func TestPaddingNeedsBarrierRoom(t *testing.T) {
	for _, rules := range []Rules{All(), Counting(2)} {
		for _, room := range []bool{false, true} {
			rules.Segment, rules.BarrierRoom = 3, room
			if at, _, _, _ := walks(rules, 1, 2000); (at == 0) != room {
				t.Errorf("count %d, barrier room %v: first failing walk %d", rules.Count, room, at)
			}
		}
	}
}
